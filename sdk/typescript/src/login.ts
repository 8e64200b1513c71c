// Tells an endpoint who is reading.
//
// A key logs in when the endpoint first asks for it, and the login then goes with that key's requests on the same socket. It has its own
// signature domain and names the host that was dialled, so an endpoint can use it neither as anything else nor anywhere else.
import { bytesToHex, concatBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { type Connection } from "./connection.js";
import { badReply, signerError, type SmtError } from "./error.js";
import { little, publicKeyOf, type Signer, signRecord } from "./key.js";
import { type Link } from "./link.js";
import { bytesField } from "./reply.js";
import { Deadline } from "./wait.js";

/** In whose name a request is made. */
export interface LoginOptions {
  /** Logs in if the endpoint asks for that. */
  signer?: Signer | undefined;
  /** Do not wait to be asked. @internal */
  needsLogin?: boolean;
}

interface Login {
  /** Of the socket that it is for. */
  generation: number;
  made: Promise<string>;
  /** The result of `made`. */
  hex?: string;
}

const DOMAIN = "smt 2026-12-28 login";
const CHALLENGE_BYTES = 72;

/** @internal */
export class Logins {
  readonly #connection: Connection;
  readonly #link: Link;
  readonly #byKey = new Map<string, Login>();

  constructor(connection: Connection, link: Link) {
    this.#connection = connection;
    this.#link = link;
  }

  /** Like `Link.request`. If the endpoint wants a login or a newer one, it sends the request once more. */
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
        if (!error.is("login_required", "login_expired", "bad_login")) return failed(error);
        this.#forget(key, login);
        refused(error);
      };
      return this.#link.request(method, params, done, onError, login?.hex);
    };
    const logIn = async () => {
      const login = this.#current(key) ?? {
        generation: this.#link.generation,
        made: this.#sign(signer),
      };
      this.#byKey.set(key, login);
      try {
        login.hex = await login.made;
        this.#link.expect(login.generation);
        send(login, failed);
      } catch (error) {
        this.#forget(key, login);
        failed(signerError(error));
      }
    };
    const known = this.#current(key);
    if (known?.hex) return send(known, logIn);
    if (!needsLogin) return send(undefined, logIn);
    void logIn();
    return () => {};
  }

  #current(key: string): Login | undefined {
    const login = this.#byKey.get(key);
    return login?.generation === this.#link.generation ? login : undefined;
  }

  #forget(key: string, login: Login | undefined): void {
    if (this.#byKey.get(key) === login) this.#byKey.delete(key);
  }

  async #sign(signer: Signer): Promise<string> {
    const [{ generation }, host] = [this.#link, utf8ToBytes(this.#link.host)];
    const { hash } = await this.#connection.network();
    const challenge = bytesField(await this.#connection.call("smt_getChallenge"), "challenge");
    this.#link.expect(generation);
    if (challenge.length !== CHALLENGE_BYTES || !bytesToHex(challenge).startsWith(hash))
      throw badReply("it has no challenge for this network");
    const record = concatBytes(challenge, publicKeyOf(signer), little(4, host.length), host);
    return bytesToHex(
      await this.#link.until(signRecord(signer, DOMAIN, record), new Deadline({}, Infinity)),
    );
  }
}
