package fsm

import (
	"encoding/binary"
	"errors"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/cluster/internal/sharedpart"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/storage/schema"
)

// A shard is lost with any of its parts of an image. The later commands of its base are left out too, since they build on it.
//
// A lost part of a table costs only the state of the live segments, since all shards of the base have the same file. The catalog then
// defines these again. Their commands in the log are left out. So is a write that needs a schema which one of these has brought.

var _ replica.Salvager = (*Machine)(nil)

// BaseOfPart returns the base that a part of a group's image belongs to, or 0.
func BaseOfPart(part string) schema.BaseID {
	base, _ := parsePartName(part)
	return base
}

// parsePartName is BaseOfPart, and also says whether the part is one of several in its entry.
func parsePartName(part string) (_ schema.BaseID, isOneOfSeveral bool) {
	kind, rest, _ := strings.Cut(part, "-")
	digits, _, isOneOfSeveral := strings.Cut(rest, "-")
	base, err := strconv.ParseUint(digits, 10, 32)
	if err != nil || kind != "shard" && kind != "live" && kind != sharedpart.Kind {
		return 0, false
	}
	return schema.BaseID(base), isOneOfSeveral
}

// GiveUp implements replica.Salvager. The stand-in is an entry without pieces, or nothing for one of several parts of an entry.
func (m *Machine) GiveUp(part string) []byte {
	base, isOneOfSeveral := parsePartName(part)
	m.salvaging = true
	if !slices.Contains(m.lost, base) {
		m.lost = append(m.lost, base)
	}
	if !sharedpart.IsName(part) {
		m.lostShards = append(m.lostShards, base)
	}
	if isOneOfSeveral {
		return nil
	}
	return append(binary.LittleEndian.AppendUint32(nil, uint32(base)), 0, 0, 0, 0)
}

// EndSalvage implements replica.Salvager.
func (m *Machine) EndSalvage() { m.salvaging = false }

// Lost returns the bases whose shards or live segments the start has given up.
func (m *Machine) Lost() []schema.BaseID { return m.lost }

// HasLostShard says whether the start has given up more of a base than its live segments.
func (m *Machine) HasLostShard(base schema.BaseID) bool { return slices.Contains(m.lostShards, base) }

func (m *Machine) skips(base schema.BaseID) bool { return m.salvaging && m.HasLostShard(base) }

func (m *Machine) skipsLive(base schema.BaseID) bool {
	return m.salvaging && slices.Contains(m.lost, base)
}

// removeLostFeeds deletes transitions that no erasure would find any more.
func (m *Machine) removeLostFeeds() (err error) {
	for _, base := range m.lost {
		err = errors.Join(err, os.RemoveAll(feedDir(m.cfg.Live.Feed.Dir, base)))
	}
	return err
}
