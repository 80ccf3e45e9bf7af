package node

import (
	"bytes"
	"os"
	"runtime"
	"syscall"
	"testing"
	"unsafe"
)

func TestBallastIsNotResidentInUsedMemory(t *testing.T) {
	const size = 32 << 20
	runtime.KeepAlive(bytes.Repeat([]byte{1}, 2*size))
	runtime.GC()
	reserved := reserveAddresses(size)
	pages := make([]byte, size/os.Getpagesize())
	_, _, errno := syscall.Syscall(syscall.SYS_MINCORE, uintptr(unsafe.Pointer(&reserved[0])), size, uintptr(unsafe.Pointer(&pages[0])))
	if errno != 0 {
		t.Skip("SKIPPED: mincore: ", errno)
	}
	if resident := bytes.Count(pages, []byte{1}); resident > len(pages)/4 {
		t.Errorf("%d of %d pages are resident", resident, len(pages))
	}
}
