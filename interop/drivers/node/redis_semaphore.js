// Driver for redis-semaphore's Mutex, which renews automatically.
import { Mutex } from 'redis-semaphore'
import { connect, serve } from './serve.js'

const redis = connect()

serve('redis-semaphore', 'redis-semaphore', name => ({
  async acquire(ttl, wait) {
    const mutex = new Mutex(redis, name, { lockTimeout: ttl, acquireTimeout: wait, onLockLost: () => {} })
    if (!(await mutex.tryAcquire())) return false
    this.held = mutex
    return true
  },
  async try(ttl) {
    const mutex = new Mutex(redis, name, { lockTimeout: ttl, acquireAttemptsLimit: 1, onLockLost: () => {} })
    if (!(await mutex.tryAcquire())) return false
    this.held = mutex
    return true
  },
  unlock() {
    return this.held.release()
  },
}))
