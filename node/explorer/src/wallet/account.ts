// The context that all views of an existing wallet share.
import { createContext } from "preact";
import { useContext } from "preact/hooks";
import { type Network } from "../../../../sdk/typescript/src/index.js";
import { type Vault } from "./vault.js";

export interface Account {
  /** The pinned network. */
  network: Network;
  vault: Vault;
  address: string;
}

export const AccountContext = createContext<Account | undefined>(undefined);

export const useAccount = () => useContext(AccountContext)!;
