package membership

import (
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/transport/certs"
)

const (
	certificateNotice     = 30 * 24 * time.Hour // before its end, a certificate raises an alarm
	certificatesEvery     = 5 * time.Second
	certificateLoggedEach = 24 * time.Hour
)

// certificateWatch warns of certificates that end soon. All nodes share the one for peers, so its end stops the whole cluster.
type certificateWatch struct {
	ends   func() []certs.End
	logger *slog.Logger

	logged map[string]time.Time // by alarm: when it was last logged; only check uses it
	ending atomic.Pointer[[]string]
}

// check looks at the certificates as they are now.
func (w *certificateWatch) check(now time.Time) {
	var alarms []string
	logged := map[string]time.Time{}
	for _, end := range w.ends() {
		if end.At.Sub(now) > certificateNotice {
			continue
		}
		verb := "ends"
		log := w.logger.Warn
		msg := "a certificate ends soon; renew it"
		if now.After(end.At) {
			verb = "ended"
			log = w.logger.Error
			msg = "a certificate has ended, so new connections fail; renew it"
		}
		alarm := fmt.Sprintf("the certificate %q %s on %s UTC; renew it, which needs no restart", end.Name, verb, end.At.UTC().Format("2006-01-02 15:04"))
		// The alarm is always shown, but logged only once a day.
		logged[alarm] = w.logged[alarm]
		if now.Sub(logged[alarm]) >= certificateLoggedEach {
			log(msg, "certificate", end.Name, "end", end.At)
			logged[alarm] = now
		}
		alarms = append(alarms, alarm)
	}
	w.logged = logged
	w.ending.Store(&alarms)
}

func (w *certificateWatch) alarms() []string {
	if alarms := w.ending.Load(); alarms != nil {
		return *alarms
	}
	return nil
}

// WatchCertificates raises an alarm for each certificate that ends soon, now and from now on.
func (n *Member) WatchCertificates() {
	if n.cfg.Certificates == nil {
		return
	}
	n.certificates.ends, n.certificates.logger = n.cfg.Certificates, n.cfg.Logger
	check := func() { n.certificates.check(time.UnixMilli(n.cfg.MachineClock())) }
	check()
	n.host.Every(certificatesEvery, check)
}
