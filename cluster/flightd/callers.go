package flightd

import "sync"

// callers counts the running calls of each token and user. Its zero value is ready for use.
type callers struct {
	mu    sync.Mutex
	calls map[string]int
}

// enter counts a call, unless its caller has maxCallerCalls already.
func (c *callers) enter(principal string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.calls[principal] >= maxCallerCalls {
		return false
	}
	if c.calls == nil {
		c.calls = map[string]int{}
	}
	c.calls[principal]++
	return true
}

func (c *callers) leave(principal string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.calls[principal]--; c.calls[principal] == 0 {
		delete(c.calls, principal)
	}
}
