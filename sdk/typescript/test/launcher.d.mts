import type { ChildProcess, ExecFileSyncOptions, SpawnOptions } from "node:child_process";

/** SMT_NODE. */
export declare const binary: string | undefined;
/** SMT_CIRCUITS. */
export declare const circuits: string | undefined;
/** This process's variables, without those that would change a test. */
export declare const env: Record<string, string | undefined>;
/** For `smt-node object`: keys of this test alone, and the workspace's target folder, so that cargo compiles each program once. */
export declare const objectEnv: Record<string, string | undefined>;

/** Runs `smt-node` with `objectEnv`, and returns what it prints. This process's servers and proxies work meanwhile. */
export declare function command(...args: string[]): Promise<string>;

/** Runs `smt-node` with `env`, and blocks until it ends. */
export declare function commandSync(args: string[], options?: ExecFileSyncOptions): string;

/** Starts `smt-node` or another program, which does not outlive the tests. */
export declare function start(args: string[], options: SpawnOptions, program?: string): ChildProcess;

/** Runs `smt-node dev` on free ports, and waits until it is ready. `about` is the JSON that it has printed. */
export declare function launch(...flags: string[]): Promise<{ node: ChildProcess; urls: string[]; about: any }>;

/** Runs `smt-node run`, and waits until it serves. Its log goes to `errors`, which may be a file descriptor. */
export declare function launchReplica(flags: string[], errors?: "inherit" | "ignore" | number): Promise<{ node: ChildProcess; rpc: string; peer: string }>;

/** Waits until the node at this endpoint has caught up with its shard. Until then it refuses reads. */
export declare function caughtUp(url: string): Promise<void>;

/** Returns the first of at most 64 consecutive ports, which no other launcher gets until this process ends. */
export declare function reservePorts(count: number): Promise<number>;
