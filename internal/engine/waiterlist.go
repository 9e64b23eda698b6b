package engine

// waiterList is a doubly linked list. The links are part of the waiters, so that joining a
// queue allocates nothing.
type waiterList struct {
	first, last *waiter
	len         int
}

func (l *waiterList) push(w *waiter) {
	if l.last == nil {
		l.first = w
	} else {
		l.last.next = w
	}
	w.prev, w.queued, l.last = l.last, true, w
	l.len++
}

func (l *waiterList) remove(w *waiter) {
	if w.prev == nil {
		l.first = w.next
	} else {
		w.prev.next = w.next
	}
	if w.next == nil {
		l.last = w.prev
	} else {
		w.next.prev = w.prev
	}
	w.prev, w.next, w.queued = nil, nil, false
	l.len--
}
