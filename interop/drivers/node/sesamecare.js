// Driver for the fork of redlock. The library selects its own database, 0 by default.
import { ExecutionError, Redlock } from '@sesamecare-oss/redlock'
import { lockFactory } from './redlock.js'
import { connect, serve } from './serve.js'

serve('@sesamecare-oss/redlock', '@sesamecare-oss/redlock', lockFactory(new Redlock([connect()]), ExecutionError))
