/** Serves the Git repositories in a folder over HTTP on loopback: flux-git-process.ts FOLDER PORT */
import { execFile } from "node:child_process";
import { createServer } from "node:http";

const [folder, port] = process.argv.slice(2);

createServer((request, response) => {
  const { pathname, search } = new URL(request.url, "http://localhost");
  const env = {
    PATH: process.env.PATH,
    GIT_PROJECT_ROOT: folder,
    GIT_HTTP_EXPORT_ALL: "1",
    REQUEST_METHOD: request.method,
    CONTENT_TYPE: request.headers["content-type"],
    PATH_INFO: pathname,
    QUERY_STRING: search.slice(1),
  };
  const backend = execFile("git", ["http-backend"], { env, encoding: "buffer", maxBuffer: 1 << 26 }, (_, output) => {
    // A CGI program prints its headers, an empty line and the body.
    const end = output.indexOf("\r\n\r\n");
    const lines = output.toString("latin1", 0, end).split("\r\n");
    const { Status = "200", ...headers } = Object.fromEntries(lines.map((line) => line.split(": ")));
    response.writeHead(Number.parseInt(Status), headers).end(output.subarray(end + 4));
  });
  request.pipe(backend.stdin);
}).listen(Number(port), "127.0.0.1");
