// Driver for redlock 4.
import Redlock from 'redlock4'
import { connectAll, serve } from './serve.js'

const servers = connectAll()
const retryDelay = 200

serve('redlock', 'redlock4', name => ({
  async acquire(ttl, wait) {
    const retryCount = Number.isFinite(wait) ? Math.ceil(wait / retryDelay) : -1
    const redlock = new Redlock(servers, { retryCount, retryDelay, retryJitter: retryDelay / 2 })
    redlock.on('clientError', () => {})
    try {
      this.held = await redlock.lock(name, ttl)
      return true
    } catch (e) {
      if (e instanceof Redlock.LockError) return false
      throw e
    }
  },
  try(ttl) {
    return this.acquire(ttl, 0)
  },
  unlock() {
    return this.held.unlock()
  },
  async extend(ttl) {
    this.held = await this.held.extend(ttl)
  },
}))
