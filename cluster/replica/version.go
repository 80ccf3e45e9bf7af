package replica

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/replica/command"
)

// Behaviour is what all replicas of a group must do alike beside what the bytes of a command say. It stands under the
// version of the cluster, which a group takes over at one place of its log.
type Behaviour struct {
	MaxProducers   int           // sessions that are remembered; the least recently used in log order go first
	ProducerTTL    time.Duration // for which a session is remembered, by command stamps
	Shares         bool          // MaxProducers holds for each owner and purpose, not for the whole group
	MixesProducers bool          // the commands of a list may be applied together though they are of several producers, or of none
	ImageParts     bool          // images are stored and sent in parts
}

// behaviours are those of the versions that this program knows, from version 1 on. What was released is never changed: a
// change is one more at the end.
var behaviours = []Behaviour{
	{MaxProducers: 100_000, ProducerTTL: 30 * 24 * time.Hour},
	{MaxProducers: 100_000, ProducerTTL: 30 * 24 * time.Hour}, // several nodes, users and tokens
	// The catalog remembers how columns are written, and what loads brought. A batch with a key takes up to two producers in a group.
	{MaxProducers: 200_000, ProducerTTL: 30 * 24 * time.Hour, Shares: true},
	{MaxProducers: 200_000, ProducerTTL: 30 * 24 * time.Hour, Shares: true}, // sources, and triggers that produce to Kafka
	{MaxProducers: 200_000, ProducerTTL: 30 * 24 * time.Hour, Shares: true}, // rows that only create contacts, and compact texts in images
	// The order of messages, tombstones and suppressions.
	{MaxProducers: 200_000, ProducerTTL: 30 * 24 * time.Hour, Shares: true, MixesProducers: true},
	// Keys of transitions that outlast a restore, RESUME … SKIP, and triggers that check without reading on.
	{MaxProducers: 200_000, ProducerTTL: 30 * 24 * time.Hour, Shares: true, MixesProducers: true},
	// Triggers on events, named values, the dialect, and what describes definitions.
	{MaxProducers: 200_000, ProducerTTL: 30 * 24 * time.Hour, Shares: true, MixesProducers: true},
	// The order of the records of one key, and numbers beside a FLOAT in stored definitions.
	{MaxProducers: 200_000, ProducerTTL: 30 * 24 * time.Hour, Shares: true, MixesProducers: true},
	// The identities of persons and of events, and a file for each shard.
	{MaxProducers: 200_000, ProducerTTL: 30 * 24 * time.Hour, Shares: true, MixesProducers: true, ImageParts: true},
	// Bases that are frozen, or restored into a running cluster.
	{MaxProducers: 200_000, ProducerTTL: 30 * 24 * time.Hour, Shares: true, MixesProducers: true, ImageParts: true},
	// Look-ups store the types of their keys.
	{MaxProducers: 200_000, ProducerTTL: 30 * 24 * time.Hour, Shares: true, MixesProducers: true, ImageParts: true},
	// Event types declare batch labels and sources.
	{MaxProducers: 200_000, ProducerTTL: 30 * 24 * time.Hour, Shares: true, MixesProducers: true, ImageParts: true},
	// The catalog and the shards share the rows of large tables.
	{MaxProducers: 200_000, ProducerTTL: 30 * 24 * time.Hour, Shares: true, MixesProducers: true, ImageParts: true},
	// Loads, sources and definitions are safe by default.
	{MaxProducers: 200_000, ProducerTTL: 30 * 24 * time.Hour, Shares: true, MixesProducers: true, ImageParts: true},
}

// NewestVersion returns the newest version of the cluster that this program knows.
func NewestVersion() uint64 { return uint64(len(behaviours)) }

// Behaviours returns those of all versions that this program knows.
func Behaviours() []Behaviour { return slices.Clone(behaviours) }

// Version returns the version of the cluster by which the group applies commands.
func (g *Group) Version() uint64 { return g.fsm.version.Load() }

// Raise has the group go on by a newer version of the cluster. All of its nodes must know that: one that does not stops.
func (g *Group) Raise(ctx context.Context, version uint64) error {
	if version <= g.Version() {
		return nil
	}
	f, err := g.propose(ctx, raiseProposal(version))
	if err != nil {
		return err
	}
	_, err = f.Wait(ctx)
	return err
}

func raiseProposal(version uint64) Proposal {
	return Proposal{Kind: command.KindMark, SchemaVersion: version, Critical: true}
}

// checkVersion returns an error that wraps command.ErrVersion for a version of the cluster that this program does not know.
func (m *machine) checkVersion(version uint64) error {
	if version == 0 || version > uint64(len(m.behaviours)) {
		return fmt.Errorf("%w: version %d of the cluster, this program knows up to %d", command.ErrVersion, version, len(m.behaviours))
	}
	return nil
}

// useVersion makes the machine apply commands by a version of the cluster that it knows.
func (m *machine) useVersion(version uint64) {
	b := m.behaviours[version-1]
	m.version.Store(version)
	m.origin = rand.Uint64()
	m.owners = nil
	if b.Shares {
		m.owners, _ = m.sm.(Owners)
	}
	m.producers.limit(b.MaxProducers, b.ProducerTTL.Milliseconds())
}

// HeadVersion returns the version of a part of an image by its first bytes, a name and a digit. One above newest is an error
// that wraps command.ErrVersion.
func HeadVersion(head []byte, name string, newest byte) (byte, error) {
	if len(head) != len(name)+1 || string(head[:len(name)]) != name || head[len(name)] < '1' {
		return 0, fmt.Errorf("it begins with %q, not with %q", head, name+string('0'+newest))
	}
	version := head[len(name)] - '0'
	if version > newest {
		return 0, fmt.Errorf("%w: %s has version %d, this program knows up to %d", command.ErrVersion, name, version, newest)
	}
	return version, nil
}
