package client

import "context"

// StoredBackup is a backup that a server has written to a store.
type StoredBackup struct {
	ID        string `json:"id"`
	Bytes     int64  `json:"bytes"`
	Added     int64  `json:"added_bytes"`
	Encrypted bool   `json:"encrypted,omitempty"`
	Base      string `json:"base,omitempty"`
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
	// Base, unless it is empty, is the only base that is backed up.
	Base string `json:"base,omitempty"`
}

// BackupWith is BackupToStore with all options.
func (c *Client) BackupWith(ctx context.Context, job StoreBackup) (done StoredBackup, err error) {
	err = c.post(ctx, "/v1/backups", job, &done)
	return done, err
}

// OnlineRestore asks for one base of a backup to be restored into the running server.
type OnlineRestore struct {
	From     string `json:"from"`               // the store, as the server reaches it
	Backup   string `json:"backup,omitempty"`   // empty for the newest
	Identity string `json:"identity,omitempty"` // the secret keys of an encrypted store
	Base     string `json:"base"`               // its name in the backup
	As       string `json:"as,omitempty"`       // its new name
	Spread   int    `json:"spread,omitempty"`
	Replace  bool   `json:"replace,omitempty"` // drops the base that was backed up
	Branch   string `json:"branch,omitempty"`  // of the ledger, if the server asks for one
}

// RestoredBase is the result of an OnlineRestore.
type RestoredBase struct {
	Backup string `json:"backup"`
	Base   string `json:"base"`
	Spread int    `json:"spread"`
	// Resume has the statements that start the triggers, campaigns and sources which were running in the backup.
	Resume   []string `json:"resume"`
	Warnings []string `json:"warnings"`
}

// RestoreOnline returns when the base serves.
func (c *Client) RestoreOnline(ctx context.Context, job OnlineRestore) (done RestoredBase, err error) {
	err = c.post(ctx, "/v1/backups/restore", job, &done)
	return done, err
}

// ForgetStore ends the alarm about a store of backups that is gone.
func (c *Client) ForgetStore(ctx context.Context, store string) error {
	return c.post(ctx, "/v1/backups/forget", map[string]string{"store": store}, &struct{}{})
}

// ForgetBranch declares another branch of a store's ledger that of a copy, which ends its alarm.
func (c *Client) ForgetBranch(ctx context.Context, store, branch string) error {
	return c.post(ctx, "/v1/backups/forget", map[string]string{"store": store, "branch": branch}, &struct{}{})
}
