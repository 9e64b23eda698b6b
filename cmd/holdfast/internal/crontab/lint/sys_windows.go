package lint

// writable is not needed, because Windows has no daemon.
func writable(string) bool { return true }
