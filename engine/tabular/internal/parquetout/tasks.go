package parquetout

import (
	"cmp"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
)

// background counts the goroutines that work for all writers of the process. There is at most one for each core, so many exports do
// not crowd out other statements, and pages that wait for compression cannot pile up.
var background atomic.Int32

// tasks is work that may run on other cores.
type tasks struct {
	running sync.WaitGroup
	mu      sync.Mutex
	err     error
}

// start runs a task in the background if it is long and a core is free, and else before it returns.
func (t *tasks) start(isLong bool, task func() error) {
	if !isLong || !claimCore() {
		t.run(task)
		return
	}
	t.running.Go(func() {
		defer background.Add(-1)
		t.run(task)
	})
}

func claimCore() bool {
	claimed := background.Add(1)
	if int(claimed) > runtime.GOMAXPROCS(0) {
		background.Add(-1)
		return false
	}
	return true
}

// run turns a panic into an error, since in the background it would end the process.
func (t *tasks) run(task func() error) {
	var err error
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("encoding Parquet failed: %v", cause)
		}
		t.mu.Lock()
		defer t.mu.Unlock()
		t.err = cmp.Or(t.err, err)
	}()
	err = task()
}

// wait returns the first error, once all tasks have ended.
func (t *tasks) wait() error {
	t.running.Wait()
	return t.err
}
