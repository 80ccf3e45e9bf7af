// Package spool keeps the bytes that a statement must read again, and that may not fit into memory.
package spool

import (
	"os"
	"slices"

	"github.com/musterdb/muster/query/diag"
)

// memoryBytes is how many bytes a spool keeps in memory. Only a larger one needs a temporary folder.
const memoryBytes = 4 << 20

// Spool is an append-only byte store. It overflows from memory to an unlinked file, which not even a crash leaves behind. The zero value
// is ready.
type Spool struct {
	memory []byte
	file   *os.File
	size   int64 // of file
}

// Extent is the place of some bytes in a spool.
type Extent struct {
	Offset int64
	Size   int
	inFile bool
}

// Append stores a copy of some bytes.
func (s *Spool) Append(content []byte) (Extent, error) {
	if len(s.memory)+len(content) <= memoryBytes {
		if size := len(s.memory) + len(content); size > cap(s.memory) && size > memoryBytes/16 { // growing step by step would touch five times as much
			s.memory = append(make([]byte, 0, memoryBytes), s.memory...)
		}
		s.memory = append(s.memory, content...)
		return Extent{Offset: int64(len(s.memory) - len(content)), Size: len(content)}, nil
	}
	if s.file == nil {
		file, err := os.CreateTemp("", "muster-")
		if err != nil {
			return Extent{}, noRoom(err)
		}
		s.file = file
		if err := os.Remove(file.Name()); err != nil {
			return Extent{}, noRoom(err)
		}
	}
	if _, err := s.file.Write(content); err != nil {
		return Extent{}, noRoom(err)
	}
	s.size += int64(len(content))
	return Extent{Offset: s.size - int64(len(content)), Size: len(content), inFile: true}, nil
}

// Read appends the bytes of an extent to dst.
func (s *Spool) Read(dst []byte, at Extent) ([]byte, error) {
	if !at.inFile {
		return append(dst, s.memory[at.Offset:][:at.Size]...), nil
	}
	from := len(dst)
	dst = slices.Grow(dst, at.Size)[:from+at.Size]
	if _, err := s.file.ReadAt(dst[from:], at.Offset); err != nil {
		return nil, noRoom(err)
	}
	return dst, nil
}

// Close empties the spool, and removes its file.
func (s *Spool) Close() {
	if s.file != nil {
		_ = s.file.Close()
	}
	*s = Spool{}
}

func noRoom(cause error) error {
	return diag.New(diag.Unavailable, diag.Span{}, "the rows cannot be kept in a temporary file while they are checked: %v", cause).
		WithHint("name a folder that has room for them in TMPDIR, and run the statement again")
}
