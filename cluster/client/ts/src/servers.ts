// Addresses, credentials, and TLS with an own authority.

export function parseAddress(address: string): URL {
  if (address.includes("@")) throw new TypeError("an address has a user in it; give user and password beside it"); // messages show the URL
  if (!/^https?:\/\/[^/?#][^?#]*$/.test(address)) {
    throw new TypeError(`${JSON.stringify(address)} is not the address of a server; write it like http://127.0.0.1:7070`);
  }
  return new URL(address);
}

/** Says whether others on the way can read what is sent to an address. */
export function isExposed(url: URL): boolean {
  return url.protocol === "http:" && !/^(localhost|127(\.\d+){3}|\[::1\])$/.test(url.hostname);
}

export function authorization(token = "", user = "", password = ""): string {
  if (token && user) throw new TypeError("there is both a token and a user; give one of them");
  if (/[^!-~]/.test(token)) throw new TypeError("the token has a blank or another character that no token has; trim the line break, or copy it again");
  if (user) return "Basic " + btoa(String.fromCharCode(...new TextEncoder().encode(`${user}:${password}`)));
  return token && `Bearer ${token}`;
}

export type Body = string | Uint8Array;

export interface Outgoing {
  method: string;
  headers: Record<string, string>;
  body: Body | undefined;
  signal: AbortSignal;
  /** Is told when the request begins to wait for its connection, with nothing sent, and when that ends. A browser never tells. */
  onConnecting?: (connecting: boolean) => void;
}

export type Send = (url: string, request: Outgoing) => Promise<Response>;

/** No redirect is followed, so credentials reach only the given addresses. */
const sendWithFetch: Send = (url, { method, headers, body, signal }) =>
  fetch(url, { method, headers, body: body as BodyInit | undefined, signal, redirect: "manual", credentials: "omit" });

// What is used of Node, so that the package compiles without Node's types and bundles without its modules.
interface NodeResponse {
  statusCode: number;
  headers: Record<string, string>;
}
interface NodeSocket {
  connecting: boolean;
  once(event: "connect" | "secureConnect", listener: () => void): void;
}
interface NodeRequest {
  on(event: "socket", listener: (socket: NodeSocket) => void): NodeRequest;
  on(event: "error", listener: (error: Error) => void): NodeRequest;
  end(body?: Body): void;
}
interface NodeProcess {
  getBuiltinModule?: {
    (name: "node:http" | "node:https"): { request(url: string, options: object, answered: (response: NodeResponse) => void): NodeRequest };
    (name: "node:stream"): { Readable: { toWeb(response: NodeResponse): ReadableStream<Uint8Array> } };
  };
}

/** Uses Node's modules where they exist. Its fetch takes no authority, does not say whether a request has left, and gives up after 300 s. */
export function sender(ca = ""): Send {
  if (ca && !ca.includes("-----BEGIN CERTIFICATE-----")) throw new TypeError("ca has no certificate; give the text of ca.crt, not its path");
  const builtin = (globalThis as { process?: NodeProcess }).process?.getBuiltinModule;
  if (ca && !builtin) throw new TypeError("ca works only in Node; a browser trusts the authorities in its own settings");
  if (!builtin) return sendWithFetch;
  return async (url, request) => {
    const { body, onConnecting, ...options } = request;
    const tls = url.startsWith("https:");
    const response = await new Promise<NodeResponse>((resolve, reject) => {
      const outgoing = builtin(tls ? "node:https" : "node:http").request(url, ca ? { ...options, ca } : options, resolve);
      // Nothing is written before there is a connection, so a request that is given up until then has surely not left.
      const write = () => {
        onConnecting?.(false);
        outgoing.end(body);
      };
      outgoing.on("error", reject).on("socket", (socket) => {
        onConnecting?.(true);
        if (socket.connecting) socket.once(tls ? "secureConnect" : "connect", write);
        else write();
      });
    });
    return new Response(builtin("node:stream").Readable.toWeb(response), { status: response.statusCode, headers: response.headers });
  };
}

/** Returns the error of the network, which fetch wraps. */
export function causeOf(error: unknown): unknown {
  return (error instanceof Error && error.cause) || error;
}

/** The network soon reports a machine without power as unreachable. */
export function isUnreachable(cause: unknown): boolean {
  const { code = "" } = cause as { code?: string };
  return ["EHOSTUNREACH", "ENETUNREACH"].includes(code);
}

/** Returns what to check if Node says that a request never left, and otherwise undefined. A browser never says. */
export function connectHint(cause: unknown): string | undefined {
  const { code = "", syscall = "" } = cause as { code?: string; syscall?: string };
  if (/CERT|UNABLE_TO_VERIFY/.test(code)) return "give the text of the server's ca.crt as ca";
  const unconnected = ["connect", "getaddrinfo"].includes(syscall) || ["ECONNREFUSED", "UND_ERR_CONNECT_TIMEOUT"].includes(code);
  return unconnected ? "is the server running there?" : undefined;
}
