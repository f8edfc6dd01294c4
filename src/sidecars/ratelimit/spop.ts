/**
 * The agent's side of HAProxy's Stream Processing Offload Protocol 2.0, for messages whose results are variables.
 * A frame is `length (4 bytes), type, flags (4 bytes), stream ID, frame ID, payload`. After the hello frames, HAProxy
 * sends each message in a NOTIFY frame, and gets an ACK with the same IDs that sets the variables.
 */
import type { Socket } from "node:net";

type Value = string | number | boolean | undefined;
type Variables = Readonly<Record<string, string | number>>;
export type Arguments = ReadonlyMap<string, Value>;

const FRAME = { haproxyHello: 1, notify: 3, agentHello: 101, agentDisconnect: 102, ack: 103 } as const;
const TYPE = { null: 0, boolean: 1, uint32: 3, uint64: 5, string: 8, binary: 9 } as const;
const MAX_FRAME_BYTES = 16_380;
const FINAL_FRAGMENT = [0, 0, 0, 1];
/** The action set-var, its number of arguments, and the transaction scope. */
const SET_TRANSACTION_VARIABLE = [1, 3, 2];

class Reader {
  readonly #bytes: Buffer;
  #offset = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  get isAtEnd(): boolean {
    return this.#offset >= this.#bytes.length;
  }

  byte(): number {
    return this.#bytes.readUInt8(this.#offset++);
  }

  /** SPOP's variable-length integer: it continues after a first byte from 240 up, and after later ones from 128 up. */
  varint(): number {
    let value = this.byte();
    for (let scale = 16, hasMore = value >= 240; hasMore; scale *= 128) {
      const byte = this.byte();
      value += byte * scale;
      hasMore = byte >= 128;
    }
    return value;
  }

  string(): string {
    const length = this.varint();
    return this.#bytes.toString("latin1", this.#offset, (this.#offset += length));
  }

  value(): Value {
    const header = this.byte();
    // The low four bits hold the type. The high four are flags, which hold the value of a boolean.
    const type = header & 15;
    if (type === TYPE.null) return undefined;
    if (type === TYPE.boolean) return header > 15;
    if (type <= TYPE.uint64) return this.varint();
    if (type === TYPE.string || type === TYPE.binary) return this.string();
    throw new RangeError(`unsupported SPOP data type ${type}`);
  }

  pairs(count = Infinity): Arguments {
    const pairs = new Map<string, Value>();
    for (let i = 0; i < count && !this.isAtEnd; i++) pairs.set(this.string(), this.value());
    return pairs;
  }
}

function encodeVarint(value: number): number[] {
  if (value < 240) return [value];
  const bytes = [(value % 16) + 240];
  let rest = Math.floor((value - 240) / 16);
  for (; rest >= 128; rest = Math.floor((rest - 128) / 128)) bytes.push((rest % 128) + 128);
  return [...bytes, rest];
}

const encodeString = (text: string): number[] => [...encodeVarint(text.length), ...Buffer.from(text, "latin1")];

function encodeValue(value: string | number): number[] {
  if (typeof value === "string") return [TYPE.string, ...encodeString(value)];
  return [TYPE.uint32, ...encodeVarint(value)];
}

const encodePairs = (values: Variables): number[] =>
  Object.entries(values).flatMap(([name, value]) => encodeString(name).concat(encodeValue(value)));

const encodeActions = (variables: Variables): number[] =>
  Object.entries(variables).flatMap(([name, value]) => SET_TRANSACTION_VARIABLE.concat(encodePairs({ [name]: value })));

/** Serves one connection. `decide` returns the variables to set, and must not reject. */
export function serveSpop(socket: Socket, decide: (message: Arguments) => Promise<Variables>): void {
  function receive(reader: Reader): void {
    const type = reader.byte();
    // Skip the flags, and keep the stream and frame IDs, which the reply must repeat.
    for (let i = 0; i < FINAL_FRAGMENT.length; i++) reader.byte();
    const streamAndFrame = [...encodeVarint(reader.varint()), ...encodeVarint(reader.varint())];
    const reply = (replyType: number, payload: number[]): void => {
      // The first four bytes are filled with the length of the rest.
      const frame = Buffer.from([0, 0, 0, 0, replyType, ...FINAL_FRAGMENT, ...streamAndFrame, ...payload]);
      frame.writeUInt32BE(frame.length - 4);
      if (socket.writable) socket.write(frame);
    };
    if (type === FRAME.haproxyHello) {
      const size = Math.min(Number(reader.pairs().get("max-frame-size")), MAX_FRAME_BYTES);
      reply(FRAME.agentHello, encodePairs({ version: "2.0", "max-frame-size": size, capabilities: "pipelining" }));
    } else if (type === FRAME.notify) {
      // Skip the message's name. The number of its arguments follows.
      reader.string();
      const message = reader.pairs(reader.byte());
      void decide(message).then((variables) => reply(FRAME.ack, encodeActions(variables)));
    } else {
      reply(FRAME.agentDisconnect, encodePairs({ "status-code": 0, message: "" }));
      socket.end();
    }
  }

  let pending: Buffer = Buffer.alloc(0);
  socket.on("error", () => socket.destroy());
  socket.on("data", (chunk: Buffer) => {
    pending = pending.length === 0 ? chunk : Buffer.concat([pending, chunk]);
    try {
      while (pending.length >= 4) {
        const length = pending.readUInt32BE();
        if (length > MAX_FRAME_BYTES) throw new RangeError("the SPOP frame is too large");
        if (pending.length < 4 + length) return;
        receive(new Reader(pending.subarray(4, 4 + length)));
        pending = pending.subarray(4 + length);
      }
    } catch {
      // After a malformed frame, the start of the next one is unknown.
      socket.destroy();
    }
  });
}
