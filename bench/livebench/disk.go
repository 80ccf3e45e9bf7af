package livebench

import (
	"errors"
	"os"
	"time"

	"github.com/musterdb/muster/bench"
)

// loadPause is the time between two single writes beside a load, and between two syncs.
const loadPause = 20 * time.Millisecond

// timeSyncs writes a byte to a file and syncs it, again and again until stop is called. No write can be answered sooner than that,
// and the disks of virtual machines stall now and then.
func timeSyncs(path string) (stop func() (bench.Spread, error), err error) {
	file, err := os.Create(path)
	if err != nil {
		return nil, err
	}
	var took bench.Spread
	stopping, done := make(chan struct{}), make(chan error, 1)
	go func() {
		for {
			begin := time.Now()
			_, err := file.WriteAt([]byte{0}, 0)
			if err = errors.Join(err, file.Sync()); err != nil {
				done <- err
				return
			}
			took = append(took, time.Since(begin))
			select {
			case <-stopping:
				done <- nil
				return
			case <-time.After(loadPause):
			}
		}
	}()
	return func() (bench.Spread, error) {
		close(stopping)
		err := <-done
		return took, errors.Join(err, file.Close())
	}, nil
}
