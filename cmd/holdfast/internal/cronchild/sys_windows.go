package cronchild

// closeOnExec is not needed, because Windows has no daemon.
func closeOnExec(int) {}
