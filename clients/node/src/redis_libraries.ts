// The Redis libraries that a fence recognizes. None of them is imported.

type Argument = string | Buffer;

/** A program's client. */
export interface Redis {
  /** What the client puts before each key. */
  prefix: Buffer;
  /** Runs a script on the primary, with the command as its first argument. */
  eval(script: string, keys: Argument[], command: string, args: Argument[]): Promise<unknown>;
}

type Evaluates<Result> = Record<"eval" | "evalBuffer", (...args: (Argument | number)[]) => Result>;

interface IORedis extends Evaluates<Promise<unknown>> {
  isCluster?: boolean;
  options: { keyPrefix?: Argument; enableAutoPipelining?: boolean };
  pipeline(): Evaluates<{ exec(): Promise<[error: Error | null, reply: unknown][]> }>;
}

interface NodeRedis {
  options?: { legacyMode?: boolean };
  v4?: NodeRedis;
  _keyPrefix?: Argument;
  _mgr?: { active?: NodeRedis };
  eval(script: string, options: { keys: Argument[]; arguments: Argument[] }): Promise<unknown>;
}

interface NodeRedis4Cluster {
  sendCommand(firstKey: Argument, isReadOnly: boolean, request: Argument[]): Promise<unknown>;
}

export function redisOn(client: object): Redis {
  const has = (...methods: string[]): boolean => methods.every((name) => typeof (client as Record<string, unknown> | undefined)?.[name] === "function");
  if (has("evalBuffer", "connect")) return ioredis(client as IORedis);
  if (has("commandsExecutor", "getMasters")) return nodeRedis4Cluster(client as NodeRedis4Cluster);
  if (has("evalSha") && (has("connect") || "isOpen" in client)) return nodeRedis(client as NodeRedis);
  if (has("eval", "execAsPipeline") || has("evalBuffer", "exec")) {
    throw new TypeError("a pipeline or a MULTI would hide a stale token until it is executed; pass its client");
  }
  throw new TypeError("the second argument must be a client of ioredis or node-redis that returns promises");
}

function ioredis(client: IORedis): Redis {
  return {
    prefix: Buffer.from(client.options.keyPrefix || ""),
    async eval(script, keys, command, args) {
      // As in the library's own methods, this suffix asks for a binary reply.
      const method = command.endsWith("Buffer") ? "evalBuffer" : "eval";
      const request = [script, keys.length, ...keys, command.replace(/Buffer$/, ""), ...args];
      if (!client.isCluster || !client.options.enableAutoPipelining) return client[method](...request);
      // Older versions take the script for the key when they choose a batch, and then fail all of its commands.
      const [[error, reply]] = await client.pipeline()[method](...request).exec();
      if (error) throw error;
      return reply;
    },
  };
}

function nodeRedis(given: NodeRedis): Redis {
  const client = given.options?.legacyMode ? (given.v4 ?? given) : given; // Version 5 ignores that option.
  return {
    // Only some kinds of client show their options, and before version 6.1 the option has no effect.
    // A pool of several databases has the prefix in its active member.
    prefix: Buffer.from((client._mgr?.active ?? client)._keyPrefix ?? ""),
    eval: (script, keys, command, args) => client.eval(script, { keys, arguments: [command, ...args] }),
  };
}

/** Its method eval overlooks the keys, and picks any node. */
function nodeRedis4Cluster(client: NodeRedis4Cluster): Redis {
  return {
    prefix: Buffer.alloc(0),
    eval: (script, keys, command, args) => client.sendCommand(keys[0], false, ["EVAL", script, String(keys.length), ...keys, command, ...args]),
  };
}
