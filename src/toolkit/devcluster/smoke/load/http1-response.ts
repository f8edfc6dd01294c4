/** Collects one HTTP/1.1 response from the bytes of a connection. */
import { HTTPParser } from "http-parser-js";

export interface ParsedResponse {
  readonly status: number;
  /** By lowercase name. A repeated header has its last value. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
  /** The server will read another request on this connection. */
  readonly keepAlive: boolean;
}

/** Skips informational responses such as 100 and 103. */
export function createResponseParser(onResponse: (response: ParsedResponse) => void): InstanceType<typeof HTTPParser> {
  const parser = new HTTPParser(HTTPParser.RESPONSE);
  parser[HTTPParser.kOnHeadersComplete] = ({ statusCode: status, headers: fields, shouldKeepAlive: keepAlive }) => {
    const headers: Record<string, string> = Object.create(null) as Record<string, string>;
    for (let index = 0; index < fields.length; index += 2) headers[fields[index]!.toLowerCase()] = fields[index + 1]!;
    const chunks: Buffer[] = [];
    parser[HTTPParser.kOnBody] = (chunk) => chunks.push(chunk);
    parser[HTTPParser.kOnMessageComplete] = () => {
      if (status >= 200) onResponse({ status, headers, body: Buffer.concat(chunks), keepAlive });
    };
  };
  return parser;
}
