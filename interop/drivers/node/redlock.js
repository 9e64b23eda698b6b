// Shared code for redlock 5 and its fork, which have the same API.
import { setTimeout } from 'node:timers/promises'

// Both libraries wait this long between attempts, with 50% jitter.
const retryDelay = 200

// lockFactory returns serve's open function for a Redlock of either library.
export function lockFactory(redlock, Refused) {
  redlock.on('error', () => {}) // emitted for every failed attempt
  return name => ({
    // The libraries' own retries keep partial acquisitions, which block later
    // attempts until they expire. Retrying here releases them after each attempt.
    async acquire(ttl, wait) {
      const end = Date.now() + wait
      while (!(await this.try(ttl))) {
        if (Date.now() >= end) return false
        await setTimeout(retryDelay * (0.5 + Math.random()))
      }
      return true
    },
    async try(ttl) {
      try {
        this.held = await redlock.acquire([name], ttl, { retryCount: 0 })
        return true
      } catch (e) {
        if (e instanceof Refused) return false
        throw e
      }
    },
    unlock() {
      return redlock.release(this.held, { retryCount: 0 })
    },
    async extend(ttl) {
      this.held = await redlock.extend(this.held, ttl, { retryCount: 0 })
    },
  })
}
