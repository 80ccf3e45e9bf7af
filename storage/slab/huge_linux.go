package slab

import "golang.org/x/sys/unix"

// askHuge asks for huge pages, which are worth 15-60 % of scan bandwidth; a kernel that has none is slower, not wrong.
func askHuge(mem []byte) { _ = unix.Madvise(mem, unix.MADV_HUGEPAGE) }

// refuseHuge takes that wish back.
func refuseHuge(mem []byte) { _ = unix.Madvise(mem, unix.MADV_NOHUGEPAGE) }

// populate maps the pages of memory that begins at a page. A kernel that refuses maps them one by one later.
func populate(mem []byte) { _ = unix.Madvise(mem, unix.MADV_POPULATE_WRITE) }
