package replica

import (
	"sync"
	"time"
)

// watchdogTicks is the number of steps in which a watchdog counts its time.
const watchdogTicks = 10

// watchdog calls onTimeout once, unless it is stopped within a limit. Only time in which the process runs counts: a machine that
// slept or was moved to another host had a pause of its clock, not a disk that hangs. So it counts steps, and a pause,
// however long, is one.
type watchdog struct {
	mu        sync.Mutex
	timer     *time.Timer
	step      time.Duration
	left      int // steps until the timeout; 0 once it was stopped or has timed out
	onTimeout func()
}

func watch(limit time.Duration, onTimeout func()) *watchdog {
	w := &watchdog{step: limit / watchdogTicks, left: watchdogTicks, onTimeout: onTimeout}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.timer = time.AfterFunc(w.step, w.tick)
	return w
}

func (w *watchdog) tick() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.left == 0 {
		return
	}
	w.left--
	if w.left == 0 {
		w.onTimeout()
		return
	}
	w.timer.Reset(w.step)
}

func (w *watchdog) stop() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.left = 0
	w.timer.Stop()
}
