// Attaches logins to a connection's requests, so that the endpoint knows which key is reading.
//
// A key logs in when the endpoint first requires it. The login is then sent with that key's
// requests for as long as the socket lasts.
//
// An endpoint cannot misuse a login. The signature has its own domain, so it is not valid for a
// payment or call. It also covers the host name that the client has dialled, so it is not valid at
// other hosts.
import { bytesToHex, concatBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { type Connection } from "./connection.js";
import { badReply, signerError, type SmtError } from "./error.js";
import { little, publicKeyOf, type Signer, signRecord } from "./key.js";
import { type Link } from "./link.js";
import { bytesField } from "./reply.js";
import { Deadline } from "./wait.js";

/** Says on whose behalf a request is made. */
export interface LoginOptions {
  /** The key that logs in if the endpoint requires a login. */
  signer?: Signer | undefined;
  /** Whether to log in before the first attempt, without being asked. @internal */
  needsLogin?: boolean;
}

interface Login {
  /** The `Link.generation` that identifies the socket. */
  generation: number;
  /** Resolves to the signed login in hex. Concurrent requests share this promise. */
  signing: Promise<string>;
  /** The result of `signing`, once it has resolved. */
  hex?: string;
}

const DOMAIN = "smt 2026-12-28 login";
const CHALLENGE_BYTES = 72;

/** Creates and caches the logins of one connection. @internal */
export class Logins {
  readonly #connection: Connection;
  readonly #link: Link;
  readonly #byKey = new Map<string, Login>();

  constructor(connection: Connection, link: Link) {
    this.#connection = connection;
    this.#link = link;
  }

  /**
   * Sends a request, with the signer's cached login if there is one. If the endpoint requires a
   * login or rejects the cached login, this logs in and sends the request once more.
   *
   * Returns a function that cancels the first attempt while it is waiting for a socket.
   */
  request(
    method: string,
    params: object,
    { signer, needsLogin }: LoginOptions,
    done: (result: any) => void,
    failed: (error: SmtError) => void,
  ): () => void {
    if (!signer) return this.#link.request(method, params, done, failed);
    const key = bytesToHex(publicKeyOf(signer));
    const send = (login: Login | undefined, refused: (error: SmtError) => void) => {
      const onError = (error: SmtError) => {
        if (!error.is("login_required", "bad_login")) return failed(error);
        this.#forget(key, login);
        refused(error);
      };
      return this.#link.request(method, params, done, onError, login?.hex);
    };
    const logIn = async () => {
      const login = this.#current(key) ?? {
        generation: this.#link.generation,
        signing: this.#sign(signer),
      };
      this.#byKey.set(key, login);
      try {
        login.hex = await login.signing;
        // This throws if the socket has changed meanwhile, because a login is valid on only one.
        this.#link.expect(login.generation);
        send(login, failed);
      } catch (error) {
        this.#forget(key, login);
        // Any exception that is not an `SmtError` is reported as the signer's failure.
        failed(signerError(error));
      }
    };
    const known = this.#current(key);
    if (known?.hex) return send(known, logIn);
    if (!needsLogin) return send(undefined, logIn);
    void logIn();
    return () => {};
  }

  /** Returns the login of a public key (in hex), unless it belongs to an earlier socket. */
  #current(key: string): Login | undefined {
    const login = this.#byKey.get(key);
    return login?.generation === this.#link.generation ? login : undefined;
  }

  /** Removes a login from the cache, unless another request has already replaced it. */
  #forget(key: string, login: Login | undefined): void {
    if (this.#byKey.get(key) === login) this.#byKey.delete(key);
  }

  /**
   * Fetches a challenge from the current endpoint, and returns the signed login in hex. The
   * challenge must begin with this network's genesis hash.
   */
  async #sign(signer: Signer): Promise<string> {
    const [{ generation }, host] = [this.#link, utf8ToBytes(this.#link.host)];
    const { hash } = await this.#connection.network();
    const challenge = bytesField(await this.#connection.call("smt_getChallenge"), "challenge");
    // This throws if the socket has changed, in which case `host` may not fit the challenge.
    this.#link.expect(generation);
    if (challenge.length !== CHALLENGE_BYTES || !bytesToHex(challenge).startsWith(hash))
      throw badReply("it has no challenge for this network");
    const record = concatBytes(challenge, publicKeyOf(signer), little(4, host.length), host);
    // Wait for the signer without a time limit, but give up if the connection is closed.
    return bytesToHex(
      await this.#link.until(signRecord(signer, DOMAIN, record), new Deadline({}, Infinity)),
    );
  }
}
