package client

import (
	"context"
	"fmt"
)

// StoredBackup is a backup that a server has written to a store.
type StoredBackup struct {
	ID        string `json:"id"`
	Bytes     int64  `json:"bytes"`
	Added     int64  `json:"added_bytes"`
	Encrypted bool   `json:"encrypted,omitempty"`
}

// BackupToStore has the server write a backup of this moment to a folder of its machine, or to s3://BUCKET/PREFIX.
func (c *Client) BackupToStore(ctx context.Context, store string, full bool) (done StoredBackup, err error) {
	return c.BackupWith(ctx, StoreBackup{To: store, Full: full})
}

// StoreBackup asks for a backup into a store.
type StoreBackup struct {
	To   string `json:"to"`
	Full bool   `json:"full"`
	// Shared accepts a store that has backups of other databases only.
	Shared bool `json:"shared,omitempty"`
	// Recipients are public keys of age that the backup is encrypted to.
	Recipients []string `json:"recipients,omitempty"`
}

// BackupWith is BackupToStore with all options.
func (c *Client) BackupWith(ctx context.Context, job StoreBackup) (done StoredBackup, err error) {
	err = c.post(ctx, "/v1/backups", job, &done)
	if err == nil && len(job.Recipients) > 0 && !done.Encrypted {
		err = fmt.Errorf("the server is of a release that cannot encrypt, and has written the backup %s to %s in the clear; delete it, and upgrade the server", done.ID, job.To)
	}
	return done, err
}

// ForgetStore ends the alarm about a store of backups that is gone.
func (c *Client) ForgetStore(ctx context.Context, store string) error {
	return c.post(ctx, "/v1/backups/forget", map[string]string{"store": store}, &struct{}{})
}
