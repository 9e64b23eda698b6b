// Driver for redlock 5.
import Redlock, { ExecutionError } from 'redlock5'
import { lockFactory } from './redlock.js'
import { connectAll, serve } from './serve.js'

serve('redlock', 'redlock5', lockFactory(new Redlock(connectAll()), ExecutionError))
