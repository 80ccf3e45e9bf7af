package membership

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/replica"
)

// How a node's capacity (capacity.go) is shown: in metrics, in the status and in the log. The exported names call it room.

// Room is what a node has left of disk and memory, for its metrics.
type Room struct {
	Disk, Memory RoomLevel
	// DiskFree and DiskLimit are bytes, and zero for a node without a folder. MemoryLimit is zero if there is none.
	DiskFree, DiskLimit, MemoryUsed, MemoryLimit int64
	// Withdrawn is how many replicas of the node take no entries.
	Withdrawn int
	// WritesRefused says that the node is alone and short, or leads a group of which no majority has capacity.
	WritesRefused bool
}

// RoomLevel says how close a node is to a limit.
type RoomLevel int

// The levels, from good to bad.
const (
	RoomEnough RoomLevel = iota
	RoomLow              // time to act
	RoomShort            // the node stores no more
)

func levelOf(low, short bool) RoomLevel {
	switch {
	case short:
		return RoomShort
	case low:
		return RoomLow
	}
	return RoomEnough
}

func (r capacity) disk() RoomLevel   { return levelOf(r.Low.Disk, r.Short.Disk) }
func (r capacity) memory() RoomLevel { return levelOf(r.Low.Memory, r.Short.Memory) }

// Room returns the last measurement.
func (n *Member) Room() Room {
	r := n.capacity.read()
	out := Room{Disk: r.disk(), Memory: r.memory(), DiskFree: r.DiskFree, DiskLimit: r.DiskLimit, MemoryUsed: r.MemoryUsed, MemoryLimit: r.MemoryLimit}
	out.WritesRefused = !n.marker.InCluster() && r.Short.any()
	for id, g := range n.replicasOf(rpc.AllGroups[:metaGroup]) {
		if g.Withdrawn() {
			out.Withdrawn++
		}
		if !out.WritesRefused && g.Leads() {
			err := n.CheckCapacity(id, g, make([]replica.Proposal, 1))
			out.WritesRefused = err != nil && !rpc.Misrouted(err)
		}
	}
	return out
}

// describe adds the alarms and warnings about the capacity of a node to a status.
func (r capacity) describe(st *Status, s *NodeStatus) {
	var disk, memory string
	if r.DiskLimit > 0 {
		disk = fmt.Sprintf(": %d MiB are free, and it stores nothing below %d", r.DiskFree>>20, r.DiskLimit>>20)
	}
	if r.MemoryLimit > 0 {
		memory = fmt.Sprintf(": it uses %d of %d MiB, and stores nothing above 80 %%", r.MemoryUsed>>20, r.MemoryLimit>>20)
	}
	for _, of := range []struct {
		kind, figures string
		level         RoomLevel
	}{{AlarmDisk, disk, r.disk()}, {AlarmMemory, memory, r.memory()}} {
		switch of.level {
		case RoomShort:
			s.Short = strings.TrimPrefix(s.Short+" and "+of.kind, " and ")
			raise(st, of.kind, "the "+of.kind+" of "+s.Name+" is almost full"+of.figures)
		case RoomLow:
			st.Warnings = append(st.Warnings, "the "+of.kind+" of "+s.Name+" is filling up"+of.figures)
		case RoomEnough:
		}
	}
}

// loggedLevel is what the log last said of the disk or the memory.
type loggedLevel struct {
	level RoomLevel
	held  time.Time // when the measurement was last as bad
}

// quietLog is how long a level must be better before the log says so. Memory goes up and down with every collection.
const quietLog = 10 * time.Second

// changes says whether a level is to be logged.
func (l *loggedLevel) changes(level RoomLevel, now time.Time) bool {
	if level < l.level && now.Sub(l.held) < quietLog {
		return false
	}
	changed := level != l.level
	l.level, l.held = level, now
	return changed
}

func (cm *capacityMonitor) logChanges(r capacity, now time.Time) {
	if cm.loggedDisk.changes(r.disk(), now) {
		cm.logLevel("disk", r.disk(), "dir", cm.node.cfg.Dir, "free", r.DiskFree, "limit", r.DiskLimit)
	}
	if cm.loggedMemory.changes(r.memory(), now) {
		cm.logLevel("memory", r.memory(), "used", r.MemoryUsed, "limit", r.MemoryLimit)
	}
}

func (cm *capacityMonitor) logLevel(what string, level RoomLevel, figures ...any) {
	severity, text := slog.LevelInfo, " has room again"
	switch {
	case level == RoomLow:
		severity, text = slog.LevelWarn, " is filling up"
	case level == RoomShort && !cm.node.marker.InCluster():
		severity, text = slog.LevelError, " almost full, writes are refused"
	case level == RoomShort:
		severity, text = slog.LevelError, " almost full, this node stores no more"
	}
	cm.node.cfg.Logger.Log(context.Background(), severity, what+text, figures...)
}

// MemoryIsLow says whether the memory of at least half of the nodes is above the watermark that warns.
func (n *Member) MemoryIsLow() bool {
	if n.network == nil {
		return n.cfg.Memory.Level().Low
	}
	members := n.members()
	low := 0
	for node := range members {
		if n.capacity.capacityOf(node).Low.Memory {
			low++
		}
	}
	return low > 0 && 2*low >= len(members)
}

// SmallestMemory returns the smallest memory limit of any node, 0 if none has one, and whether the memory of any is low.
func (n *Member) SmallestMemory() (limit int64, low bool) {
	own := n.cfg.Memory.Level()
	limit, low = own.Limit, own.Low
	if n.network == nil {
		return limit, low
	}
	for node := range n.members() {
		r := n.capacity.capacityOf(node)
		low = low || r.Low.Memory
		if r.MemoryLimit > 0 && (limit == 0 || r.MemoryLimit < limit) {
			limit = r.MemoryLimit
		}
	}
	return limit, low
}
