package scenario_test

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/storage/testseed"
)

// offerAdminToken does what a start with --admin-token-file does, and checks whether the token then logs in.
func (f *restoring) offerAdminToken(token string, accepted bool) {
	f.Helper()
	var log bytes.Buffer
	service := api.New(f.node, api.Config{RequireLogin: true, Logger: slog.New(slog.NewTextHandler(&log, nil))})
	_, err := service.FirstAdmin(f.Context(), token)
	f.check(err)
	_, err = service.Login(f.Context(), auth.Credentials{Token: token}, "")
	if (err == nil) != accepted || strings.Contains(log.String(), "--recover-admin") == accepted {
		f.Fatalf("the login ends with %v, and the log has %q; want accepted = %t", err, &log, accepted)
	}
}

func TestDroppedTokenOfTheFileStaysDropped(t *testing.T) {
	const replaceAdmin = "CREATE TOKEN second ROLES admin ON *; DROP TOKEN admin"
	// Each history begins before the file is used, and returns the backup to restore.
	histories := map[string]func(f *restoring, useFile func()) string{
		"dropped after the backup": func(f *restoring, useFile func()) string {
			useFile()
			defer f.do(replaceAdmin)
			return f.backUpBase("")
		},
		"created after the backup": func(f *restoring, useFile func()) string {
			id := f.backUpBase("")
			useFile()
			f.do(replaceAdmin)
			return id
		},
		"successor dropped after the backup": func(f *restoring, useFile func()) string {
			useFile()
			f.do(replaceAdmin)
			defer f.do("CREATE TOKEN third ROLES admin ON *; DROP TOKEN second")
			return f.backUpBase("")
		},
	}
	for name, history := range histories {
		t.Run(name, func(t *testing.T) {
			f := newRestoring(t)
			leaked := auth.NewToken()
			f.restoreFolder(history(f, func() { f.offerAdminToken(leaked, true) }))
			f.offerAdminToken(leaked, false)
			f.restart()
			f.offerAdminToken(leaked, false)
			f.offerAdminToken(auth.NewToken(), true)
		})
	}
}

// Each server has gone through a history of TestDroppedTokenOfTheFileStaysDropped under data format 17. All but created
// were also restored under it.
func TestDroppedTokenOfTheFileStaysDroppedAfterAnUpgrade(t *testing.T) {
	testseed.SkipIfQuick(t)
	for _, history := range []string{"dropped", "created", "successor-dropped"} {
		t.Run(history, func(t *testing.T) {
			f, notes := newUpgraded(t, "17-admin-"+history+"-after-the-backup")
			if history != "created" {
				f.offerAdminToken(notes["token"], false)
			}
			f.restoreFolder(notes["backup"])
			f.offerAdminToken(notes["token"], false)
		})
	}
}

// The server has only a token with the role read.
func TestUpgradedServerWithoutLoginTakesTheTokenOfTheFile(t *testing.T) {
	f, _ := newUpgraded(t, "17-reader-token")
	f.offerAdminToken(auth.NewToken(), true)
}
