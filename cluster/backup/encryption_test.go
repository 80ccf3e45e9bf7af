package backup

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func newKeys(t *testing.T) (identity string, to Recipients) {
	identity, public, err := NewIdentity()
	check(t, err)
	to, err = ParseRecipients([]string{public})
	check(t, err)
	return identity, to
}

func commit(t *testing.T, s *Store, opt Options, at time.Time, content []byte) Summary {
	t.Helper()
	w, err := s.BeginWith(t.Context(), opt)
	check(t, err)
	defer w.Close()
	check(t, w.Add(File{Group: "d00"}, writing(content)))
	done, err := w.Commit(at, 7, opt.Salt, nil)
	check(t, err)
	return done
}

func TestEncryptedStore(t *testing.T) {
	ctx, dir, salt, content := t.Context(), t.TempDir(), NewSalt(), noise(1, 1000)
	oldKey, oldTo := newKeys(t)
	key, to := newKeys(t)
	server, err := CreateFor(ctx, dir, oldTo)
	check(t, err)
	first := commit(t, server, Options{Salt: salt, Recipients: oldTo}, time.Unix(1, 0), content)
	same := commit(t, server, Options{Salt: salt, Recipients: oldTo}, time.Unix(2, 0), content)
	rotated := commit(t, server, Options{Salt: salt, Recipients: to}, time.Unix(3, 0), content)
	if same.Added != 0 || rotated.Added != first.Added {
		t.Errorf("added %d, then %d for the same and %d for another key", first.Added, same.Added, rotated.Added)
	}
	erased := salt.NewErasure(1, []byte("ann"))
	check(t, server.AddErasures(ctx, salt, erased[:]))
	if dropped, err := server.Prune(ctx, 2); err != nil || len(dropped) != 1 {
		t.Fatalf("without a secret key, pruning dropped %v: %v", dropped, err)
	}
	check(t, filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		stored, _ := os.ReadFile(path)
		for what, secret := range map[string]string{"content": string(content[:32]), "checksum": checksum(content), "salt": string(salt)} {
			if strings.Contains(path+string(stored), secret) {
				t.Errorf("%s shows the %s", path, what)
			}
		}
		return err
	}))

	read := func(identity, id string) error {
		s, err := Open(ctx, dir)
		if check(t, err); identity != "" {
			check(t, s.Unlock(strings.NewReader(identity)))
		}
		m, err := s.Manifest(ctx, id)
		if err == nil {
			err = s.Verify(ctx, m)
		}
		if err != nil {
			return err
		}
		var got bytes.Buffer
		ledger, err := s.Ledger(ctx, m.Salt)
		if check(t, s.Copy(ctx, &got, &m.Files[0])); !bytes.Equal(got.Bytes(), content) || !bytes.Equal(ledger, erased[:]) || m.Salt != salt {
			t.Errorf("%s came back changed", id)
		}
		return err
	}
	check(t, read(key, ""))
	check(t, read(oldKey+key, same.ID))
	refused(t, read("", ""), "--identity")
	refused(t, read(oldKey, ""), "encrypted to "+to.texts[0])

	m, err := server.Manifest(ctx, "")
	check(t, err)
	forged, _ := to.encrypt(newCompressor().EncodeAll(noise(2, 1000), nil))
	check(t, server.put(ctx, blobName(m.Files[0].Blobs[0]), forged))
	refused(t, read(key, ""), "damaged")
	m.Files[0].Blobs = nil
	check(t, server.putManifest(ctx, m))
	refused(t, read(key, ""), "damaged")
}

func TestStoresAreEncryptedOrNot(t *testing.T) {
	ctx, plain, encrypted := t.Context(), t.TempDir(), t.TempDir()
	key, to := newKeys(t)
	s, err := Create(ctx, plain)
	check(t, err)
	refused(t, s.Unlock(strings.NewReader(key)), "is not encrypted")
	_, err = CreateFor(ctx, plain, to)
	refused(t, err, "choose a new place")
	s, err = CreateFor(ctx, encrypted, to)
	check(t, err)
	_, err = s.Begin(ctx, false)
	refused(t, err, "only encrypted backups")
	secret := strings.Split(key, "\n")[1]
	_, err = ParseRecipients([]string{secret})
	if refused(t, err, "no public key"); strings.Contains(err.Error(), secret) {
		t.Error("the error repeats a secret key")
	}
}
