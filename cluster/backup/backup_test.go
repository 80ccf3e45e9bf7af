package backup

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/musterdb/muster/storage/testseed"
)

const testSalt = Salt("SALT")

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func refused(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Fatalf("got %v, want an error with %q", err, want)
	}
}

// fakeBucket serves the bucket "backups" on loopback.
func fakeBucket(t *testing.T) string {
	return bucketBehind(t, func(w http.ResponseWriter, r *http.Request, bucket http.Handler) { bucket.ServeHTTP(w, r) })
}

func bucketBehind(t *testing.T, front func(w http.ResponseWriter, r *http.Request, bucket http.Handler)) string {
	backend := s3mem.New()
	check(t, backend.CreateBucket("backups"))
	bucket := gofakes3.New(backend).Server()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { front(w, r, bucket) }))
	t.Cleanup(server.Close)
	setenv(t, map[string]string{
		"AWS_ENDPOINT_URL": server.URL, "AWS_ACCESS_KEY_ID": "key", "AWS_SECRET_ACCESS_KEY": "secret", "AWS_SESSION_TOKEN": "", "AWS_REGION": "", credentialsVariable: "",
	})
	return "s3://backups/muster"
}

func setenv(t *testing.T, values map[string]string) {
	for name, value := range values {
		t.Setenv(name, value)
	}
}

func inBothStores(t *testing.T, test func(*testing.T, *Store)) {
	for name, location := range map[string]func(*testing.T) string{"folder": (*testing.T).TempDir, "bucket": fakeBucket} {
		t.Run(name, func(t *testing.T) {
			s, err := Create(t.Context(), location(t)+"/store")
			check(t, err)
			test(t, s)
		})
	}
}

func noise(seed byte, n int) []byte {
	b := make([]byte, n)
	rand.NewChaCha8([32]byte{seed}).Read(b)
	return b
}

func writing(content []byte) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	}
}

var seconds atomic.Int64

func tryBackup(ctx context.Context, s *Store, salt Salt, full bool, content []byte) (*Manifest, error) {
	w, err := s.Begin(ctx, full)
	if err != nil {
		return nil, err
	}
	defer w.Close()
	_ = w.Add(File{Group: "d00"}, writing(content)) // Commit must fail too
	done, err := w.Commit(time.Unix(seconds.Add(1), 0), 6, salt, nil)
	if err != nil {
		return nil, err
	}
	return s.Manifest(ctx, done.ID)
}

func mustBackup(t *testing.T, s *Store, content []byte) *Manifest {
	t.Helper()
	m, err := tryBackup(t.Context(), s, testSalt, false, content)
	check(t, err)
	var got bytes.Buffer
	if check(t, s.Copy(t.Context(), &got, &m.Files[0])); !bytes.Equal(got.Bytes(), content) {
		t.Fatalf("%d bytes came back as %d others", len(content), got.Len())
	}
	return m
}

func TestOnlyChangesAreWritten(t *testing.T) {
	testseed.SkipIfQuick(t)
	inBothStores(t, func(t *testing.T, s *Store) {
		mustBackup(t, s, nil)
		mustBackup(t, s, make([]byte, maxBlobBytes+1))
		content := noise(1, 9<<20)
		first, same, shifted := mustBackup(t, s, content), mustBackup(t, s, content), mustBackup(t, s, append(noise(2, 777), content...))
		if first.Added < 9<<20 || same.Added != 0 || shifted.Added > first.Added/3 {
			t.Errorf("added %d, then %d for the same and %d for a longer head", first.Added, same.Added, shifted.Added)
		}
	})
}

func TestVerifyFindsDamage(t *testing.T) {
	inBothStores(t, func(t *testing.T, s *Store) {
		ctx, content := t.Context(), noise(1, 1000)
		m := mustBackup(t, s, content)
		verify := func() error {
			m, err := s.Manifest(ctx, m.ID)
			if err != nil {
				return err
			}
			return s.Verify(ctx, m)
		}
		manifest, _ := s.read(ctx, manifestPrefix+m.ID)
		blob := blobName(m.Files[0].Blobs[0])
		for name, wrong := range map[string][]byte{
			blob:                                     newCompressor().EncodeAll(noise(2, 1000), nil),
			manifestPrefix + m.ID:                    bytes.Replace(manifest, []byte("d00"), []byte("d01"), 1),
			s.ledgerPrefix(testSalt) + checksum(nil): make([]byte, len(Erasure{})),
		} {
			right, err := s.read(ctx, name)
			check(t, errors.Join(err, s.put(ctx, name, wrong)))
			refused(t, verify(), name)
			check(t, s.remove(ctx, name))
			refused(t, verify(), s.location)
			check(t, errors.Join(s.put(ctx, name, right), verify()))
		}
		check(t, s.put(ctx, blob, []byte("rotten")))
		_, err := tryBackup(ctx, s, testSalt, true, content)
		check(t, errors.Join(err, verify()))
		m.Files[0].Feed = "../outside"
		check(t, s.putManifest(ctx, m))
		refused(t, verify(), "damaged")
	})
}

// failing lets a number of puts pass, and fails the next one.
type failing struct {
	objects
	left atomic.Int64
}

func (f *failing) put(ctx context.Context, name string, content []byte) error {
	if f.left.Add(-1) == -1 {
		return errors.New("no space")
	}
	return f.objects.put(ctx, name, content)
}

func TestInterruptedBackupDoesNotExist(t *testing.T) {
	for puts := int64(0); ; puts++ {
		disk := &failing{objects: folder(t.TempDir())}
		disk.left.Store(puts)
		s := &Store{objects: disk}
		m, err := tryBackup(t.Context(), s, testSalt, false, noise(1, 2<<20))
		if err == nil {
			check(t, s.Verify(t.Context(), m))
			return
		}
		refused(t, err, "no space")
		if ids, _ := s.IDs(t.Context()); len(ids) > 0 {
			t.Fatalf("a backup that failed after %d puts is listed", puts)
		}
	}
}

func TestPrune(t *testing.T) {
	inBothStores(t, func(t *testing.T, s *Store) {
		ctx := t.Context()
		other, err := tryBackup(ctx, s, "OTHER", false, noise(9, 100))
		check(t, err)
		shared, alone, kept := mustBackup(t, s, noise(1, 100)), mustBackup(t, s, noise(2, 100)), mustBackup(t, s, noise(1, 100))
		w, err := s.Begin(ctx, false)
		check(t, errors.Join(err, w.Add(File{Group: "d00"}, writing(noise(2, 100)))))
		defer w.Close()
		_, err = s.Prune(ctx, 1)
		refused(t, err, "a backup is under way")

		locks, _ := s.list(ctx, lockPrefix)
		check(t, s.put(ctx, locks[0], []byte("2020-01-01T00:00:00Z")))
		dropped, err := s.Prune(ctx, 1)
		check(t, errors.Join(err, s.Verify(ctx, kept), s.Verify(ctx, other)))
		if blobs, _ := s.blobs(ctx); !slices.Equal(dropped, []string{alone.ID, shared.ID}) || len(blobs) != 2 {
			t.Errorf("dropped %v, and left %d blobs", dropped, len(blobs))
		}
		_, err = w.Commit(time.Now(), 6, testSalt, nil)
		refused(t, err, "is missing")
	})
}

// failingRemoval lets a number of removals pass, and fails the next one.
type failingRemoval struct {
	objects
	left atomic.Int64
}

func (f *failingRemoval) remove(ctx context.Context, name string) error {
	if f.left.Add(-1) == -1 {
		return errors.New("interrupted")
	}
	return f.objects.remove(ctx, name)
}

func TestInterruptedPruneListsOnlyWholeBackups(t *testing.T) {
	ctx := t.Context()
	for removals := int64(0); ; removals++ {
		disk := &failingRemoval{objects: folder(t.TempDir())}
		disk.left.Store(-1)
		s := &Store{objects: disk}
		for seed := range byte(3) {
			mustBackup(t, s, noise(seed, 100))
		}
		disk.left.Store(removals)
		_, interruption := s.Prune(ctx, 1)
		ids, err := s.IDs(ctx)
		check(t, err)
		for _, id := range ids {
			m, err := s.Manifest(ctx, id)
			check(t, err)
			check(t, s.Verify(ctx, m))
		}
		if interruption == nil {
			return
		}
		refused(t, interruption, "interrupted")
	}
}

func TestLedgerOutlivesBackups(t *testing.T) {
	inBothStores(t, func(t *testing.T, s *Store) {
		var want Ledger
		for range 3 {
			e := testSalt.NewErasure(1, []byte("ann"))
			want = append(want, e[:]...)
			check(t, s.AddErasures(t.Context(), testSalt, e[:]))
			mustBackup(t, s, nil)
		}
		_, err := s.Prune(t.Context(), 1)
		check(t, err)
		stored, err := s.readLedger(t.Context(), testSalt)
		got, names := stored[""].entries, stored[""].names
		if check(t, err); len(got) != len(want) || len(want.Without(got)) > 0 || len(names) != 1 {
			t.Errorf("%d bytes in %d objects, want %d in one", len(got), len(names), len(want))
		}
	})
}

func TestWrongLocations(t *testing.T) {
	inBothStores(t, func(t *testing.T, s *Store) {
		above := strings.TrimSuffix(s.location, "/store")
		_, err := Create(t.Context(), above)
		refused(t, err, "neither empty nor")
		_, err = Open(t.Context(), above)
		refused(t, err, "is no store")
		check(t, s.put(t.Context(), markerName, []byte(`{"version":3}`)))
		_, err = Create(t.Context(), s.location)
		refused(t, err, "newer Muster")
	})
	location := fakeBucket(t)
	for _, wrong := range []string{"s3://", "gs://backups", "s3://key:secret@backups", "s3://backups?endpoint=x"} {
		_, err := Create(t.Context(), wrong)
		refused(t, err, "s3://BUCKET/PREFIX")
	}
	_, err := Create(t.Context(), "s3://missing")
	refused(t, err, "bucket does not exist")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "")
	_, err = Create(t.Context(), location)
	refused(t, err, "there are no keys")
}
