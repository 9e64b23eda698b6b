// Implements the driver protocol of interop/README.md.
import { readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { Redis } from 'ioredis'

const acquireTimeout = 60_000

const addresses = process.argv[2].split(',')

export function connect(address = addresses[0]) {
  const [host, port] = address.split(':')
  // Fail fast on a dead server, because a Redlock waits for all servers.
  const redis = new Redis({ host, port: Number(port), maxRetriesPerRequest: 0, retryStrategy: () => 50 })
  redis.on('error', () => {}) // each command reports its own error
  return redis
}

// connectAll connects to every server of a Redlock.
export function connectAll() {
  return addresses.map(resp => connect(resp))
}

// serve handles requests until standard input closes. open(name) returns a lock with
// try, acquire, unlock and optionally extend. packageDir is the library's directory in
// node_modules.
export function serve(client, packageDir, open) {
  const { version } = JSON.parse(readFileSync(`node_modules/${packageDir}/package.json`))
  const redis = connect()
  const threads = new Map()
  const lines = createInterface({ input: process.stdin })
  lines.on('close', () => process.exit())
  lines.on('line', line => {
    const r = JSON.parse(line)
    if (r.op === 'exit') process.exit()
    const t = threads.get(r.thread) ?? { locks: new Map(), last: Promise.resolve() }
    threads.set(r.thread, t)
    t.last = t.last.then(() => handle(t.locks, r))
  })

  async function handle(locks, r) {
    const resp = { id: r.id, ok: true, value: null }
    try {
      await execute(locks, r, resp)
    } catch (e) {
      resp.ok = false
      resp.error = String(e.message || e)
    }
    process.stdout.write(JSON.stringify(resp) + '\n')
  }

  async function execute(locks, r, resp) {
    if (r.op === 'hello') {
      const ops = ['trylock', 'lock', 'unlock', 'count']
      if (open('hello').extend) ops.push('extend')
      resp.value = { client, version: version.replace(/^v/, ''), ops }
      return
    }
    if (r.op === 'count') {
      resp.value = await count(r)
      return
    }
    if (!locks.has(r.name)) locks.set(r.name, open(r.name))
    const lock = locks.get(r.name)
    switch (r.op) {
      case 'trylock':
        resp.value = await lock.try(r.ttl || 30_000)
        break
      case 'lock':
        resp.value = await lock.acquire(r.ttl || 30_000, r.wait < 0 ? Infinity : r.wait)
        break
      case 'unlock':
        await lock.unlock()
        break
      case 'extend':
        if (!lock.extend) throw new Error('unsupported')
        await lock.extend(r.ttl)
        break
      default:
        throw new Error('unsupported')
    }
    resp.at = Date.now()
  }

  async function count(r) {
    const parts = await Promise.all(Array.from({ length: r.threads }, () => countWorker(r)))
    const holds = parts.flatMap(p => p.holds)
    return { done: holds.length, maxwait: Math.max(...parts.map(p => p.longest)), holds }
  }

  async function countWorker(r) {
    const lock = open(r.name)
    const holds = []
    let longest = 0
    for (;;) {
      const start = Date.now()
      if (!(await lock.acquire(r.ttl, acquireTimeout))) throw new Error('lock not acquired')
      const since = Date.now()
      longest = Math.max(longest, since - start)
      const n = Number((await redis.get(r.key)) ?? 0)
      const finished = n >= r.total
      if (!finished) {
        await redis.set(r.key, n + 1)
        holds.push([since, Date.now()])
      }
      await lock.unlock()
      if (finished) return { holds, longest }
    }
  }
}
