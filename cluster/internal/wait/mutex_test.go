package wait

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestVirtualTimePassesWhileAWriterWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m Mutex
		began := time.Now()
		m.RLock()
		m.RLock()
		time.AfterFunc(time.Hour, m.RUnlock)
		time.AfterFunc(time.Minute, func() {
			if m.TryRLock() {
				t.Error("a reader has overtaken the writer")
			}
			m.RUnlock()
		})
		m.Lock()
		if waited := time.Since(began); waited != time.Hour || m.TryLock() {
			t.Errorf("the writer has the lock after %s, or not alone", waited)
		}
	})
}
