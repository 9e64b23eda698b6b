-- Runs command ARGV[1] on KEYS[1] with the remaining arguments.
return redis.pcall(ARGV[1], KEYS[1], unpack(ARGV, 2))
