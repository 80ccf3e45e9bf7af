package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/phrase"
)

// adminBackupCmd has the commands about a store of backups. Only create, forget and the online restore need a server.
type adminBackupCmd struct {
	Create  backupCreateCmd  `cmd:"" default:"withargs" help:"Take an online backup of the whole cluster or of one base (the default)."`
	List    backupListCmd    `cmd:"" help:"List the backups of a store."`
	Verify  backupVerifyCmd  `cmd:"" help:"Read a backup and compare it with its checksums."`
	Plan    backupPlanCmd    `cmd:"" help:"Plan the restore of a backup into several nodes."`
	Restore backupRestoreCmd `cmd:"" help:"Restore a backup into a data folder, or one base into a running server."`
	Prune   backupPruneCmd   `cmd:"" help:"Drop old backups."`
	Keygen  backupKeygenCmd  `cmd:"" help:"Generate a key pair for encrypted backups."`
	Forget  backupForgetCmd  `cmd:"" help:"Stop tracking a backup store that no longer exists, or a copy's branch in it."`
}

// Help is the example that --help shows.
func (adminBackupCmd) Help() string {
	return "Example:\n  muster admin backup --to /backups\n  muster admin backup restore --from /backups --data ./data\n" +
		"  muster admin backup restore --from /backups --base shop --as shop_yesterday\n\n" +
		"A bucket needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY or MUSTER_S3_CREDENTIALS=chain, and AWS_ENDPOINT_URL unless it is Amazon's.\n" +
		"muster serve --backup-to makes backups by a schedule."
}

type backupCreateCmd struct {
	To        string   `help:"Store: a folder on the server's machine, or s3://BUCKET/PREFIX." required:"" placeholder:"STORE"`
	Full      bool     `help:"Take a full backup instead of an incremental one, which repairs the store."`
	Shared    bool     `help:"Accept a store that has backups of another database."`
	Recipient []string `help:"Encrypt the backup to these age public keys." placeholder:"KEY"`
	Base      *string  `help:"Back up only this base." placeholder:"NAME"`

	Server serverFlags `embed:""`
}

// Run asks for the backup and waits for it.
func (c *backupCreateCmd) Run(ctx context.Context, io streams) error {
	if _, err := backup.ParseRecipients(c.Recipient); err != nil { // a secret key must not leave this machine
		return usagef("--recipient: %v", err)
	}
	server, err := c.Server.connect(ctx, io)
	if err != nil {
		return err
	}
	to, err := storeLocation(c.To)
	if err != nil {
		return err
	}
	job := client.StoreBackup{To: to, Full: c.Full, Shared: c.Shared, Recipients: c.Recipient}
	if c.Base != nil {
		job.Base = *c.Base
	}
	if c.Base != nil && job.Base == "" { // as from a variable that is not set
		return usagef("--base needs a name; leave it out to back up all bases")
	}
	done, err := server.BackupWith(ctx, job)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(io.out, "backup %s is in %s: %s\n", done.ID, c.To, backupSizes(done.Bytes, done.Added))
	return err
}

// storeLocation returns a store as a server knows it.
func storeLocation(given string) (string, error) {
	if backup.IsURL(given) {
		return given, nil
	}
	return filepath.Abs(given)
}

func backupSizes(bytes, added int64) string {
	return fmt.Sprintf("%.1f MB of data, %.1f MB written", float64(bytes)/1e6, float64(added)/1e6)
}

type storeFlag struct {
	From string `help:"Store: a folder, or s3://BUCKET/PREFIX." required:"" placeholder:"STORE"`
}

type backupListCmd struct{ storeFlag }

// Run prints a line for each backup, the oldest first. One that is damaged does not hide the others.
func (c *backupListCmd) Run(ctx context.Context, io streams) error {
	store, err := backup.Open(ctx, c.From)
	if err != nil {
		return err
	}
	ids, failed := store.IDs(ctx)
	var whole []backup.Manifest
	databases := map[string]int{} // numbered as they appear
	for _, id := range ids {
		m, err := store.Manifest(ctx, id)
		if failed = errors.Join(failed, err); err == nil {
			m.Files = nil
			whole, databases[m.Database()] = append(whole, *m), cmp.Or(databases[m.Database()], len(databases)+1)
		}
	}
	for _, m := range whole {
		line := m.ID + "  " + backupSizes(m.Bytes, m.Added)
		if m.Base != "" {
			line += ", only the base " + phrase.Name(m.Base)
		}
		if m.Scheduled {
			line += ", scheduled"
		}
		if m.Encrypted {
			line += ", encrypted"
		}
		if len(databases) > 1 {
			line += fmt.Sprint(", of database ", databases[m.Database()])
		}
		fmt.Fprintln(io.out, line)
	}
	return failed
}

// backupChoice names one backup.
type backupChoice struct {
	storeFlag
	ID       string   `arg:"" optional:"" help:"Backup; the default is the newest."`
	Identity string   `help:"File with the secret key of an encrypted store." placeholder:"FILE"`
	Branch   []string `help:"Branches of the ledger to follow, if copies of the data folder have used the store." placeholder:"ID"`
}

func (c *backupChoice) open(ctx context.Context) (*backup.Store, *backup.Manifest, error) {
	store, err := backup.Open(ctx, c.From)
	if err != nil {
		return nil, nil, err
	}
	keys, err := c.secretKeys()
	if err == nil && c.Identity != "" {
		err = store.Unlock(strings.NewReader(keys))
	}
	if err != nil {
		return nil, nil, err
	}
	store = store.Choosing(strings.Join(c.Branch, ","))
	m, err := store.Manifest(ctx, c.ID)
	return store, m, err
}

// secretKeys returns the text of the file of --identity, if that is given.
func (c *backupChoice) secretKeys() (string, error) {
	if c.Identity == "" {
		return "", nil
	}
	if strings.HasPrefix(c.Identity, "AGE-SECRET-KEY-") {
		return "", usagef("--identity is the name of a file, not the key itself")
	}
	keys, err := os.ReadFile(c.Identity)
	if err != nil {
		return "", fmt.Errorf("--identity: %w", err)
	}
	return string(keys), nil
}

type backupVerifyCmd struct{ backupChoice }

// Run fails if the backup could not be restored.
func (c *backupVerifyCmd) Run(ctx context.Context, io streams) error {
	store, m, err := c.open(ctx)
	if err != nil {
		return err
	}
	if err := store.Verify(ctx, m); errors.Is(err, backup.ErrDamaged) {
		return fmt.Errorf("the backup %s cannot be restored: %w; delete that file, and make a new backup with --full", m.ID, err)
	} else if err != nil {
		return err
	}
	if selected, err := store.Select(ctx, m); err != nil {
		printRestoreWarnings(io, []string{err.Error()})
	} else {
		printRestoreWarnings(io, selected.Warnings)
	}
	_, err = fmt.Fprintf(io.out, "backup %s is intact\n", m.ID)
	return err
}

type backupRestoreCmd struct {
	backupChoice
	Data string  `help:"Data folder to make, new or empty. Without it, --base is restored into a running server." placeholder:"DIR"`
	Base *string `help:"Restore only this base." placeholder:"NAME"`
	Plan *string `help:"File of muster admin backup plan: the folder gets only the groups of one node of a cluster." placeholder:"FILE"`
	Name string  `help:"Node of the plan to restore." placeholder:"NODE"`

	Online onlineRestoreFlags `embed:""`
	Server serverFlags        `embed:""`
}

// Run writes the data folder, or has a server restore a base.
func (c *backupRestoreCmd) Run(ctx context.Context, io streams) error {
	if c.Data == "" {
		return c.online(ctx, io)
	}
	if c.Online != (onlineRestoreFlags{}) {
		return usagef("--as, --spread and --replace are for a restore into a running server; leave --data out")
	}
	if c.Plan != nil || c.Name != "" {
		return c.byPlan(ctx, io)
	}
	store, m, err := c.open(ctx)
	if err != nil {
		return err
	}
	what := "backup " + m.ID
	if c.Base == nil {
		err = node.Restore(ctx, store, m, c.Data)
	} else {
		what, err = "the base "+*c.Base+" of "+what, node.RestoreBase(ctx, store, m, *c.Base, c.Data)
	}
	if err != nil {
		return err
	}
	warnOfRestore(ctx, io, store, m, c.Base)
	_, err = fmt.Fprintf(io.out, "%s is restored; start it with: muster serve --data %s%s\n", what, c.Data, triggerAdvice(ctx, store, m, c.Base))
	return err
}

// warnOfRestore is for a folder that is written, so a failure is only one more warning.
func warnOfRestore(ctx context.Context, io streams, store *backup.Store, m *backup.Manifest, base *string) {
	warnings, err := node.RestoreWarnings(ctx, store, m, base)
	if err != nil {
		warnings = append(warnings, fmt.Sprintf("there may be more warnings, which the first start logs: %v", err))
	}
	printRestoreWarnings(io, warnings)
}

func printRestoreWarnings(io streams, warnings []string) {
	for _, warning := range warnings {
		fmt.Fprintln(io.err, "warning:", warning)
	}
}

// triggerAdvice follows the command that starts a restored folder. It is empty if the folder has no triggers. The folder is written by
// now, so a failure to count them only makes the advice less exact.
func triggerAdvice(ctx context.Context, store *backup.Store, m *backup.Manifest, base *string) string {
	triggers, err := node.TriggersInBackup(ctx, store, m, base)
	if err == nil && triggers == 0 {
		return ""
	}
	has := "has " + phrase.Counted(uint64(triggers), "trigger")
	if err != nil {
		has = "may have triggers"
	}
	return "\nit " + has + ", and starts with them paused; " +
		"RESUME TRIGGER t SKIP BEFORE 'the time of the loss' goes on without repeating what was sent since the backup"
}

type backupPruneCmd struct {
	storeFlag
	Keep       int `help:"Number of recent backups to keep." placeholder:"N"`
	KeepDays   int `help:"Number of daily backups to keep." placeholder:"N"`
	KeepWeeks  int `help:"Number of weekly backups to keep." placeholder:"N"`
	KeepMonths int `help:"Number of monthly backups to keep." placeholder:"N"`
}

// Run prints the backups that it dropped.
func (c *backupPruneCmd) Run(ctx context.Context, io streams) error {
	keep := backup.Retention{Newest: c.Keep, Days: c.KeepDays, Weeks: c.KeepWeeks, Months: c.KeepMonths}
	if keep.Check() != nil {
		return usagef("one of --keep, --keep-days, --keep-weeks and --keep-months must be at least 1, and none below 0; to drop all backups, delete the store")
	}
	store, err := backup.Open(ctx, c.From)
	if err != nil {
		return err
	}
	dropped, err := store.Retain(ctx, keep)
	for _, id := range dropped {
		fmt.Fprintf(io.out, "dropped %s\n", id)
	}
	return err
}

type backupKeygenCmd struct {
	Identity string `help:"File to make for the secret key." required:"" placeholder:"FILE"`
}

// Run prints the public key alone, for a script to take.
func (c *backupKeygenCmd) Run(io streams) error {
	text, recipient, err := backup.NewIdentity()
	if err != nil {
		return err
	}
	if err := writeNewFile(c.Identity, []byte(text), "backups may need the key in it"); err != nil {
		return err
	}
	_, err = fmt.Fprintln(io.out, recipient)
	return err
}

// writeNewFile writes a file that only its owner can read. It replaces none, for a reason that the error then gives.
func writeNewFile(path string, content []byte, reason string) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, os.ErrExist) {
		return fmt.Errorf("%s exists, and %s; choose another name", path, reason)
	} else if err != nil {
		return err
	}
	_, err = file.Write(content)
	return errors.Join(err, file.Sync(), file.Close())
}

type backupForgetCmd struct {
	Store  string  `help:"Store, as the alarm names it." required:"" placeholder:"STORE"`
	Branch *string `help:"Forget only this branch of its ledger, which a copy of the data folder wrote." placeholder:"ID"`

	Server serverFlags `embed:""`
}

// Run fails for a store that is still there.
func (c *backupForgetCmd) Run(ctx context.Context, io streams) error {
	server, err := c.Server.connect(ctx, io)
	if err != nil {
		return err
	}
	store := c.Store
	if !filepath.IsAbs(store) { // else it stays as the server has it
		if store, err = storeLocation(store); err != nil {
			return err
		}
	}
	if c.Branch != nil {
		if *c.Branch == "" { // as from a variable that is not set
			return usagef("--branch needs the id that the alarm names")
		}
		if err := server.ForgetBranch(ctx, store, *c.Branch); err != nil {
			return err
		}
		_, err = fmt.Fprintf(io.out, "the branch %s is forgotten; restores leave it out, and its backups expire with the others\n", *c.Branch)
		return err
	}
	if err := server.ForgetStore(ctx, store); err != nil {
		return err
	}
	_, err = fmt.Fprintf(io.out, "%s is forgotten, and lacks this server's erasures; delete it if it turns up again, unless another server backs up to it\n", c.Store)
	return err
}
