package bench

import (
	"errors"
	"os"
	"runtime/pprof"
)

// Profiled does some work, and writes its CPU profile into a file unless the name is empty.
func Profiled(file string, work func() error) error {
	if file == "" {
		return work()
	}
	out, err := os.Create(file)
	if err != nil {
		return err
	}
	if err = pprof.StartCPUProfile(out); err == nil {
		err = work()
		pprof.StopCPUProfile()
	}
	return errors.Join(err, out.Close())
}
