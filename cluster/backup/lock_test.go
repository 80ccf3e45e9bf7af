package backup

import (
	"context"
	"syscall"
	"testing"
)

type fullVolume struct{ objects }

func (v fullVolume) put(ctx context.Context, name string, content []byte) error {
	if len(content) > 0 {
		return syscall.ENOSPC
	}
	return v.objects.put(ctx, name, content)
}

func TestLockOnAFullVolumeExcludesBackups(t *testing.T) {
	s := &Store{objects: fullVolume{folder(t.TempDir())}}
	_, unlock, err := s.lock(t.Context(), lockPrune, lockBackup)
	check(t, err)
	if s.checkUnlocked(t.Context(), lockPrune) == nil {
		t.Error("a backup could begin during the pruning")
	}
	unlock()
	check(t, s.checkUnlocked(t.Context(), lockPrune))
}
