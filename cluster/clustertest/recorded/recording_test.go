package recorded

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// The entries of an archive. That of a cluster has a folder for each member instead of the first two.
const (
	dataFolder   = "data"   // as a crash left it: with images, and log entries after them
	backupFolder = "backup" // a store, or before firstStoreFormat a data folder
	answersFile  = "answers.json"
)

const (
	firstFormat       = 3
	firstBackupFormat = 4
	firstStoreFormat  = 6
)

// recording is the content of answersFile.
type recording struct {
	Format int
	// Written is when the release had stored everything. The tests run the servers' clocks from there, so that
	// idempotency keys, parked records and transitions never expire.
	Written time.Time
	// Members are those of a cluster. Each has a folder of its name.
	Members []member `json:",omitempty"`
	// Data is about the data folder, or those of the members, and Backup about a restored backup.
	Data, Backup transcript
}

type member struct {
	Name    string
	Address string // of its peer port
}

// transcript is what a release answered when it opened its own data.
type transcript struct {
	Reads []exchange
	// Changes are writes whose effect depends on what no read shows, such as an idempotency key or the date of an opt-out.
	Changes      []exchange
	ReadsChanged []exchange // the reads again, after the changes
}

type exchange struct {
	Request request
	Answer  answer
}

func readJSON(t *testing.T, path string, into any) {
	t.Helper()
	text, err := os.ReadFile(path)
	must(t, err)
	must(t, json.Unmarshal(text, into))
}

// formatOf returns the data format of a folder.
func formatOf(t *testing.T, dir string) int {
	t.Helper()
	var marker struct{ Format int }
	readJSON(t, filepath.Join(dir, "muster.json"), &marker)
	return marker.Format
}
