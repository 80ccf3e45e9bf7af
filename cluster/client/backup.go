package client

import "context"

// StoredBackup is a backup that a server has written to a store.
type StoredBackup struct {
	ID    string `json:"id"`
	Bytes int64  `json:"bytes"`
	Added int64  `json:"added_bytes"`
}

// BackupToStore has the server write a backup of this moment to a folder of its machine, or to s3://BUCKET/PREFIX.
func (c *Client) BackupToStore(ctx context.Context, store string, full bool) (done StoredBackup, err error) {
	err = c.post(ctx, "/v1/backups", map[string]any{"to": store, "full": full}, &done)
	return done, err
}
