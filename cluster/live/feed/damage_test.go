package feed

import (
	"bytes"
	"errors"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestDamageExpires(t *testing.T) {
	contacts := someContacts(random(t), 1200)
	all := flatten(contacts)
	for name, damage := range map[string]func(path string){
		"missing": func(path string) { os.Remove(path) },
		"short":   func(path string) { os.Truncate(path, 100) },
		"changed": func(path string) {
			os.WriteFile(path, bytes.ReplaceAll(must(os.ReadFile(path)), []byte("<c"), []byte("<d")), fileMode)
		},
	} {
		for _, restart := range []bool{false, true} {
			var log strings.Builder
			cfg := Config{Dir: t.TempDir(), Keep: 64 << 10, Logger: slog.New(slog.NewTextHandler(&log, nil))}
			f := must(Open(cfg, nil))
			add(f, contacts[:1000])
			path, after := f.path(f.blocks[1].file), f.blocks[2].first
			if damage(path); restart {
				f = must(Open(cfg, f.Checkpoint().State()))
			}
			add(f, contacts[1000:])
			if got, err := readFrom(f, 0); !errors.Is(err, ErrExpired) || !slices.Equal(got, all[:len(got)]) {
				t.Errorf("%s: wrong transitions, or %v", name, err)
			}
			if f.First() != after || !strings.Contains(log.String(), path) {
				t.Errorf("%s: kept from %d, want %d; logged %q", name, f.First(), after, log.String())
			}
			checkKept(t, f, all)
		}
	}
}

func TestDirectoryThatTakesNothing(t *testing.T) {
	contacts := someContacts(random(t), 90_000)
	for n, expires := range map[int]bool{5000: false, 80_000: true} {
		obstacle := filepath.Join(t.TempDir(), "file")
		os.WriteFile(obstacle, nil, fileMode)
		cfg := Config{Dir: filepath.Join(obstacle, "feed")}
		f := must(Open(cfg, nil))
		add(f, contacts[:n])
		if (f.First() > 0) != expires || len(f.blocks) > maxUnwritten {
			t.Errorf("%d contacts: kept from %d in %d blocks", n, f.First(), len(f.blocks))
		}
		f = must(Open(cfg, f.Checkpoint().State()))
		os.Remove(obstacle)
		if add(f, contacts[n:]); f.written() != len(f.blocks) {
			t.Error("blocks stay in memory")
		}
		checkKept(t, f, flatten(contacts))
	}
}

// FuzzFiles: whatever is written into a file, a reader gets the true transitions or ErrExpired.
func FuzzFiles(f *testing.F) {
	contacts := someContacts(rand.New(rand.NewPCG(1, 1)), 60)
	all := flatten(contacts)
	f.Add(uint8(1), uint16(40), []byte("x"))
	f.Add(uint8(0), uint16(4), []byte{255, 255, 255, 255})
	f.Fuzz(func(t *testing.T, which uint8, offset uint16, patch []byte) {
		feed := must(Open(Config{Dir: t.TempDir(), Keep: 4 << 10}, nil))
		add(feed, contacts)
		path := feed.path(feed.blocks[int(which)%len(feed.blocks)].file)
		stored := must(os.ReadFile(path))
		copy(stored[int(offset)%len(stored):], patch)
		os.WriteFile(path, stored, fileMode)
		if got, err := readFrom(feed, 0); err != nil && !errors.Is(err, ErrExpired) || !slices.Equal(got, all[:len(got)]) {
			t.Fatalf("wrong transitions, or %v", err)
		}
		checkKept(t, feed, all)
	})
}

// FuzzState: a state, and with it any bytes as records, is refused or gives a feed that can be used.
func FuzzState(f *testing.F) {
	contacts, cfg := someContacts(rand.New(rand.NewPCG(1, 1)), 30), Config{Keep: 1 << 10}
	feed := must(Open(cfg, nil))
	f.Add(feed.Checkpoint().State())
	add(feed, contacts)
	f.Add(feed.Checkpoint().State())
	f.Fuzz(func(t *testing.T, state []byte) {
		feed, err := Open(cfg, append([]byte{}, state...))
		if err != nil {
			return
		}
		readFrom(feed, feed.First()+1)
		add(feed, contacts)
		feed.Erase(idHashes(contacts))
		feed.Days(1, 0)
		feed.Checkpoint().State()
	})
}
