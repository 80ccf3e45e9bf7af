package backup

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// A backup counts on blobs that no manifest names yet, so it must not run beside Prune. Each writes its lock and then looks for
// the other's: of two that begin at once, at least one sees the other. A lock holds the instant at which it expires.
//
// A full volume has room for neither content nor a new folder. There Prune takes an empty file, locks/pruning.RANDOM.UNIXTIME.
const (
	lockPrefix = "locks/"
	lockBackup = "backup"
	lockPrune  = "pruning"
	lockLasts  = 10 * time.Minute
	lockRenew  = time.Minute
)

// lock returns a context that ends when the lock cannot be renewed.
func (s *Store) lock(ctx context.Context, kind, excludes string) (_ context.Context, unlock func(), err error) {
	name := lockPrefix + kind + "/" + rand.Text()
	held, cancel := context.WithCancelCause(ctx)
	names := []string{name}
	renew := func() error {
		until := time.Now().Add(lockLasts).UTC()
		err := s.put(held, name, until.AppendFormat(nil, time.RFC3339))
		if kind != lockPrune || !IsFull(err) {
			return err
		}
		empty := fmt.Sprintf("%s%s.%s.%d", lockPrefix, kind, rand.Text(), until.Unix())
		names = append(names, empty)
		return s.put(held, empty, nil)
	}
	err = renew()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for held.Err() == nil {
			select {
			case <-held.Done():
			case <-time.After(lockRenew):
				if err := renew(); err != nil {
					cancel(err)
				}
			}
		}
	}()
	unlock = func() {
		cancel(nil)
		<-ended
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
		defer cancel()
		s.removeIfAllowed(ctx, names) // else they expire
	}
	if err == nil {
		err = s.checkUnlocked(held, excludes)
	}
	if err != nil {
		unlock()
		return nil, nil, err
	}
	return held, unlock, nil
}

func (s *Store) checkUnlocked(ctx context.Context, kind string) error {
	names, err := s.list(ctx, lockPrefix)
	for _, name := range names {
		if !strings.HasPrefix(name, lockPrefix+kind) {
			continue
		}
		until, err := s.expiryOf(ctx, name)
		if err != nil {
			return err
		}
		if time.Now().Before(until) {
			return fmt.Errorf("a %s is under way in %s; try again when it has ended, or after %s if it was killed", kind, s.location, until.Format(time.RFC3339))
		}
		_ = s.remove(ctx, name) // it has expired, and harms nobody
	}
	return err
}

// expiryOf returns a past instant for a lock that is gone or damaged.
func (s *Store) expiryOf(ctx context.Context, name string) (time.Time, error) {
	if dot := strings.LastIndexByte(name, '.'); dot >= 0 {
		seconds, _ := strconv.ParseInt(name[dot+1:], 10, 64)
		return time.Unix(seconds, 0).UTC(), nil
	}
	text, err := s.read(ctx, name)
	until, _ := time.Parse(time.RFC3339, string(text))
	return until, unlessMissing(err)
}

// IsFull says whether a write has failed because the store's volume, or a quota on it, is full.
func IsFull(err error) bool { return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) }
