// Makes clients of the library in LIBRARY, for the servers in TOPOLOGY and PORT.

export const { LIBRARY: name, TOPOLOGY: topology } = process.env;
export const library = await import(name);
export const isIORedis = name.startsWith("io");
export const address = { host: "127.0.0.1", port: Number(process.env.PORT) };

export async function connect(options = {}) {
  if (isIORedis) {
    const Redis = library.default;
    if (topology === "cluster") return new Redis.Cluster([address], options);
    return new Redis({ ...(topology === "sentinel" ? { name: "mymaster", sentinels: [address] } : address), ...options });
  }
  const client = {
    server: () => library.createClient({ socket: address, ...options }),
    cluster: () => library.createCluster({ rootNodes: [{ socket: address }], ...options }),
    sentinel: () => library.createSentinel({ name: "mymaster", sentinelRootNodes: [address], ...options }),
  }[topology]();
  await client.connect();
  return client;
}

export const close = (client) => (isIORedis || !client.close ? client.disconnect() : client.close());
