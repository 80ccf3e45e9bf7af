package datadir

import (
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/replica"
)

// NewestFormat returns the version of the data folder that this build writes and the newest it reads: of its layout, and
// of all that lies in its logs and images. It rises with any of them, because a program that cannot read a
// command of a log must not begin with the folder at all: it would pass over the command and write an image
// of what is left. Package catalog lists what each format has brought.
func NewestFormat() int { return FormatOf(replica.NewestVersion()) }

// FloorFormat returns the oldest format of a folder whose replicas are open.
func FloorFormat() int { return FormatOf(catalog.FloorVersion) }

// FirstFormat is the data format of version 1.
const FirstFormat = 5

// FormatOf returns the data format of a version of the cluster.
func FormatOf(version uint64) int { return FirstFormat + int(version) - 1 }
