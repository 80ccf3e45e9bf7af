package admission

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
)

// SystemMemory returns the bytes that the machine and the control groups of the process allow it. It is 0 outside Linux.
func SystemMemory() int64 { return systemMemory(os.DirFS("/")) }

func systemMemory(root fs.FS) int64 {
	limit := readNumber(root, "proc/meminfo", "MemTotal: %d kB") << 10
	groups, _ := fs.ReadFile(root, "proc/self/cgroup")
	for line := range strings.Lines(string(groups)) {
		_, line, _ = strings.Cut(strings.TrimSpace(line), ":")
		controllers, group, _ := strings.Cut(line, ":")
		// Above memory.high the kernel throttles the process until it answers nobody, so that is a limit too.
		mount, files := "sys/fs/cgroup", []string{"memory.max", "memory.high"}
		if slices.Contains(strings.Split(controllers, ","), "memory") {
			mount, files = "sys/fs/cgroup/memory", []string{"memory.limit_in_bytes"}
		} else if controllers != "" {
			continue
		}
		// The limits of parents count too, and a container sees its own group as the root.
		for dir := path.Join(mount, group); strings.HasPrefix(dir, mount); dir = path.Dir(dir) {
			for _, file := range files {
				if n := readNumber(root, path.Join(dir, file), "%d"); n > 0 {
					limit = min(limit, n)
				}
			}
		}
	}
	return limit
}

// readNumber returns 0 if the file is missing or has no number, such as "max".
func readNumber(root fs.FS, name, format string) (n int64) {
	text, _ := fs.ReadFile(root, name)
	_, _ = fmt.Sscanf(string(text), format, &n)
	return n
}

// residentBytes leaves out pages of files, which the system can drop. It is 0 outside Linux.
func residentBytes() int64 {
	file := statm.Load()
	if file == nil {
		opened, err := os.Open("/proc/self/statm")
		if err != nil {
			return 0
		}
		statm.CompareAndSwap(nil, opened) // the collector closes a file that came second
		file = opened
	}
	var text [128]byte
	n, _ := file.ReadAt(text[:], 0)
	pages := strings.Fields(string(text[:n])) // all, resident, of files, …
	if len(pages) < 3 {
		return 0
	}
	resident, _ := strconv.ParseInt(pages[1], 10, 64)
	ofFiles, _ := strconv.ParseInt(pages[2], 10, 64)
	return (resident - ofFiles) * int64(os.Getpagesize())
}

// statm stays open: while clients write it is read a hundred times a second, and opening it costs more than reading.
var statm atomic.Pointer[os.File]
