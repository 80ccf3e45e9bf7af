// Package sharedpart describes the parts of images that several groups of a node have alike, such as the rows of a look-up that live
// segments read. Such a part is identified by its bytes. cluster/replica stores it once on a node, and cluster/backup once in a backup.
package sharedpart

import (
	"fmt"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/internal/wait"
)

// Kind is the first word of the names of shared parts.
const Kind = "rows"

// MaxBytes bounds a shared part, which is held in memory while it is written or received.
const MaxBytes = 4 << 20

// Content identifies the bytes of a shared part.
type Content struct {
	Bytes uint64
	Root  uint64 // xxh3-64
	Sum   xxh3.Uint128
}

// ContentOf returns the Content of some bytes.
func ContentOf(part []byte) Content {
	return Content{Bytes: uint64(len(part)), Root: xxh3.Hash(part), Sum: xxh3.Hash128(part)}
}

// Name returns the name of a part of a table. It has the base, because the hash is not cryptographic: a tenant must not be able to
// supply the bytes of another.
func Name(base, table uint32, c Content) string {
	return fmt.Sprintf("%s-%d-%d-%012x", Kind, base, table, c.Sum.Hi>>16)
}

// IsName says whether a part's name is that of a shared one.
func IsName(name string) bool { return strings.HasPrefix(name, Kind+"-") }

// Groups are those of one node, which look for a shared part in each other's directories.
type Groups struct {
	Dirs []string // some may not exist
	// Storing is held from the search for a part until its files are durable, so that groups which write at once still share them.
	Storing wait.Mutex
}
