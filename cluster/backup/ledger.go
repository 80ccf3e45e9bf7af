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
	"path"
	"slices"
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
	return s.put(ctx, s.ledgerPrefix(salt)+checksum(entries), entries)
}

// Ledger returns the ledger of a database that has a backup here. Every backup writes one, if only an empty one, so that its loss is noticed.
func (s *Store) Ledger(ctx context.Context, salt Salt) (Ledger, error) {
	if s.encrypted && salt == "" {
		return nil, s.errLocked()
	}
	all, names, err := s.readLedger(ctx, salt)
	if err == nil && len(names) == 0 {
		err = s.damaged(s.ledgerPrefix(salt))
	}
	if errors.Is(err, ErrDamaged) {
		err = fmt.Errorf("the ledger of erased contacts: %w", err)
	}
	return all, err
}

// readLedger returns the entries and names of the objects that are whole, also beside ErrDamaged.
func (s *Store) readLedger(ctx context.Context, salt Salt) (all Ledger, whole []string, err error) {
	for range 3 { // an object is gone if a backup has compacted the ledger meanwhile
		if all, whole, err = s.readLedgerOnce(ctx, salt); !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return all, whole, err
}

func (s *Store) readLedgerOnce(ctx context.Context, salt Salt) (all Ledger, whole []string, failure error) {
	names, failure := s.list(ctx, s.ledgerPrefix(salt))
	for _, name := range names {
		switch entries, err := s.read(ctx, name); {
		case err != nil:
			return nil, nil, err
		case checksum(entries) != path.Base(name) || len(entries)%len(Erasure{}) != 0:
			failure = s.damaged(name)
		default:
			all, whole = append(all, entries...), append(whole, name)
		}
	}
	return all, whole, failure
}

// compactLedger adds entries, and makes one object of all that are whole. A damaged one stays for the operator to judge: it may
// have entries that this database has never seen.
func (s *Store) compactLedger(ctx context.Context, salt Salt, entries Ledger) error {
	stored, names, err := s.readLedger(ctx, salt)
	if err != nil && !errors.Is(err, ErrDamaged) {
		return err
	}
	// Sorted, so that a set has one name: an object is removed only for a larger one, also where two backups do this at once.
	var all Ledger
	for _, e := range slices.Compact(slices.SortedFunc(append(stored, entries...).All(), func(a, b Erasure) int { return slices.Compare(a[:], b[:]) })) {
		all = append(all, e[:]...)
	}
	if err := s.AddErasures(ctx, salt, all); err != nil {
		return err
	}
	kept := checksum(all)
	for _, name := range names {
		if path.Base(name) != kept {
			_ = s.remove(ctx, name) // a bucket may forbid it; entries may stand twice
		}
	}
	return nil
}
