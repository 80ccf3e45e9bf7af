package datadir

import (
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/replica"
)

// NewestFormat returns the version of the data folder that this build writes and the newest it reads: of its layout, and
// of all that lies in its logs and images. It rises with any of them, because a program that cannot read a
// command of a log must not begin with the folder at all: it would pass over the command and write an image
// of what is left.
//
// 1 is before there were segments, 2 before there were objects, look-ups and lists, 3 before a catalog could take over
// bases from the groups and before an event's id counted for as long as the event is kept, 4 before there were live segments,
// 5 before there were several nodes, users and tokens, 6 before the catalog remembered how columns are written,
// 7 before there were sources, 8 before rows could only create contacts and before images had compact texts,
// 9 before messages had an order and erasures left tombstones, 10 before transitions had clock epochs,
// 11 before there were triggers on events and named values, 12 before a number beside a FLOAT was the nearest FLOAT,
// 13 before persons and events kept their identity, 14 before a base could be restored into a running cluster,
// 15 before look-ups stored the types of their keys, 16 before event types declared batch labels and sources,
// 17 before the catalog and the shards shared the rows of large tables, 18 before loads, sources and definitions were safe by default.
func NewestFormat() int { return FormatOf(replica.NewestVersion()) }

// FloorFormat returns the oldest format of a folder whose replicas are open.
func FloorFormat() int { return FormatOf(catalog.FloorVersion) }

// FirstFormat is the data format of version 1.
const FirstFormat = 5

// FormatOf returns the data format of a version of the cluster.
func FormatOf(version uint64) int { return FirstFormat + int(version) - 1 }
