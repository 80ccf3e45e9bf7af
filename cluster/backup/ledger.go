package backup

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"maps"
	"path"
	"slices"
	"strings"
)

// Salt is chosen once for a database, and passes on to what is restored from it. It also tells the databases of a store apart.
type Salt string

// NewSalt returns a random salt.
func NewSalt() Salt { return Salt(rand.Text()) }

// ContactHash stands for a contact's id. It does not show the id, but who has the salt can test a guess.
type ContactHash [16]byte

// Hash returns the hash of a contact of a base.
func (s Salt) Hash(base uint32, id []byte) ContactHash {
	var room [128]byte
	sum := sha256.Sum256(append(binary.LittleEndian.AppendUint32(append(room[:0], s...), base), id...))
	return ContactHash(sum[:])
}

// Erasure is an entry of the ledger: the base (u32, little endian), the ContactHash, and 8 random bytes, which tell two erasures of
// one id apart. A backup has seen an erasure if and only if its own catalog has the entry, so no clocks are compared.
// Entries of other kinds (EntryKind) have the same length.
type Erasure [4 + 16 + 8]byte

// NewErasure returns the entry for a contact that was erased just now.
func (s Salt) NewErasure(base uint32, id []byte) (e Erasure) {
	hash := s.Hash(base, id)
	binary.LittleEndian.PutUint32(e[:], base)
	copy(e[4:], hash[:])
	_, _ = rand.Read(e[20:]) // never fails
	return e
}

// Base returns the id of the contact's base.
func (e Erasure) Base() uint32 { return binary.LittleEndian.Uint32(e[:]) & (1<<baseBits - 1) }

// Contact returns the hash of the contact.
func (e Erasure) Contact() ContactHash { return ContactHash(e[4:]) }

// Ledger is a set of erasures, one behind the other.
type Ledger []byte

// All returns the entries.
func (l Ledger) All() iter.Seq[Erasure] {
	return func(yield func(Erasure) bool) {
		for rest := l; len(rest) >= len(Erasure{}) && yield(Erasure(rest)); {
			rest = rest[len(Erasure{}):]
		}
	}
}

// Without returns the entries that another ledger lacks, each once.
func (l Ledger) Without(other Ledger) (rest Ledger) {
	seen := map[Erasure]bool{}
	for e := range other.All() {
		seen[e] = true
	}
	for e := range l.All() {
		if !seen[e] {
			seen[e], rest = true, append(rest, e[:]...)
		}
	}
	return rest
}

const ledgersPrefix = "erasures/"

func (s *Store) ledgerPrefix(salt Salt) string { return ledgersPrefix + s.databaseOf(salt) + "/" }

// AddErasures adds entries to the ledger of a database.
func (s *Store) AddErasures(ctx context.Context, salt Salt, entries Ledger) error {
	return s.put(ctx, s.ledgerName(salt, s.run(), entries), entries)
}

// ledgerName returns erasures/SALT/RUN/SHA256. The run may be empty.
func (s *Store) ledgerName(salt Salt, run string, entries Ledger) string {
	return path.Join(s.ledgerPrefix(salt), run, checksum(entries))
}

// Ledger returns the ledger of a database that has a backup here. Every backup writes one, if only an empty one, so that its loss is noticed.
func (s *Store) Ledger(ctx context.Context, salt Salt) (Ledger, error) {
	if s.encrypted && salt == "" {
		return nil, s.errLocked()
	}
	stored, err := s.readLedger(ctx, salt)
	var all Ledger
	for _, run := range slices.Sorted(maps.Keys(stored)) {
		if s.reads(run) {
			all = append(all, stored[run].entries...)
		}
	}
	if err == nil && len(stored) == 0 {
		err = s.damaged(s.ledgerPrefix(salt))
	}
	if errors.Is(err, ErrDamaged) {
		err = fmt.Errorf("the ledger of erased contacts: %w", err)
	}
	return all, err
}

// runLedger is what one run has written.
type runLedger struct {
	entries Ledger
	names   []string // of their objects
}

// readLedger returns the objects that are whole by their runs, also beside ErrDamaged.
func (s *Store) readLedger(ctx context.Context, salt Salt) (stored map[string]runLedger, err error) {
	for range 3 { // an object is gone if a backup has compacted the ledger meanwhile
		stored, err = s.readLedgerOnce(ctx, salt)
		if !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return stored, err
}

func (s *Store) readLedgerOnce(ctx context.Context, salt Salt) (map[string]runLedger, error) {
	stored := map[string]runLedger{}
	names, failure := s.list(ctx, s.ledgerPrefix(salt))
	for _, name := range names {
		folder, sum := path.Split(strings.TrimPrefix(name, s.ledgerPrefix(salt)))
		run := strings.TrimSuffix(folder, "/")
		switch entries, err := s.read(ctx, name); {
		case err != nil:
			return nil, err
		case checksum(entries) != sum || len(entries)%len(Erasure{}) != 0:
			failure = s.damaged(name)
		default:
			stored[run] = runLedger{append(stored[run].entries, entries...), append(stored[run].names, name)}
		}
	}
	return stored, failure
}

// compactLedger adds the entries that the own branch lacks, and makes one object of each of its runs. A damaged one stays for the
// operator to judge: it may have entries that this database has never seen.
func (s *Store) compactLedger(ctx context.Context, salt Salt, entries Ledger) error {
	stored, err := s.readLedger(ctx, salt)
	if err != nil && !errors.Is(err, ErrDamaged) {
		return err
	}
	maps.DeleteFunc(stored, func(run string, _ runLedger) bool { return !s.viewed().own.HasRun(run) })
	var known Ledger
	for _, of := range stored {
		known = append(known, of.entries...)
	}
	if lacking := entries.Without(known); len(lacking) > 0 || len(stored) == 0 {
		head := stored[s.run()]
		stored[s.run()] = runLedger{append(head.entries, lacking...), head.names}
	}
	for run, of := range stored {
		if err := s.compactRun(ctx, salt, run, of); err != nil {
			return err
		}
	}
	return nil
}

func (s *Store) compactRun(ctx context.Context, salt Salt, run string, of runLedger) error {
	// Sorted, so that a set has one name: an object is removed only for a larger one, also where two backups do this at once.
	var all Ledger
	for _, e := range slices.Compact(slices.SortedFunc(of.entries.All(), func(a, b Erasure) int { return slices.Compare(a[:], b[:]) })) {
		all = append(all, e[:]...)
	}
	kept := s.ledgerName(salt, run, all)
	if slices.Equal(of.names, []string{kept}) {
		return nil
	}
	if err := s.put(ctx, kept, all); err != nil {
		return err
	}
	s.removeIfAllowed(ctx, slices.DeleteFunc(of.names, func(name string) bool { return name == kept }))
	return nil
}
