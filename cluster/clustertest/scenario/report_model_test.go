package scenario_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// The model of REPORT counts in hours, from modelHours before the clock.
const modelHours, modelWindow = 40, 9

type modelMail struct {
	contact, hour, step int // a campaign has the step 0
	mailing, key        string
}

type modelReaction struct {
	contact, hour, amount int // an open has no amount
	mailing, key          string
}

type reportModel struct {
	mails     []modelMail // by time, mailing and step
	reactions []modelReaction
	shares    map[int]bool // these got the campaign own through the address of contact 0
}

// drawReportModel stores two flows, a recorded campaign, and one of another system. Without ties, no reaction has a key or the time of
// a mail, and no address is shared.
func drawReportModel(f *clocked, rng *rand.Rand, ties bool) (m reportModel) {
	script := []string{
		"CREATE EVENT sent (key TEXT, campaign TEXT, trigger TEXT, step INT) WITH (role = sent)",
		"CREATE EVENT mail (kind TEXT, campaign TEXT) WITH (role_by = kind, role = 'sent: s; opened: o')",
		"CREATE EVENT open (key TEXT, campaign TEXT) WITH (role = opened)", "CREATE EVENT buy (amount INT) WITH (role = bought)",
		"CREATE EVENT campaign_plan (campaign TEXT, held BOOL, due TIMESTAMP, duplicate BOOL, address_group INT, mailed_at TIMESTAMP)",
	}
	track := func(event string, contact, hour int, values string, args ...any) {
		values = strings.ReplaceAll(fmt.Sprintf(values, args...), "''", "NULL")
		script = append(script, fmt.Sprintf("TRACK %s FOR 'c%d' AT now() - %dh ID 'e%d' (%s)", event, contact, modelHours-hour, len(script), values))
	}
	m.shares = map[int]bool{}
	track("campaign_plan", 0, 0, "campaign = 'own', held = FALSE, address_group = 1, due = now() - %dh", modelHours-10)
	for c := range 12 {
		var keys []string
		for _, mail := range []modelMail{{mailing: "own"}, {mailing: "bulk"}, {mailing: "cart", step: 1}, {mailing: "cart", step: 2}, {mailing: "cart", step: 3}, {mailing: "win", step: 1}} {
			mail.contact, mail.hour, mail.key = c, 2*rng.IntN(12), fmt.Sprint("k", len(m.mails))
			if c == 0 { // so that each row exists in each period
				mail.hour = 10
			} else if rng.IntN(4) == 0 {
				continue
			}
			switch {
			case mail.mailing == "bulk":
				track("mail", c, mail.hour, "kind = 's', campaign = 'bulk'")
			case mail.step > 0:
				track("sent", c, mail.hour, "key = '%s', campaign = 'own', trigger = '%s', step = %d", mail.key, mail.mailing, mail.step)
				keys = append(keys, mail.key)
			case ties && c%4 == 1: // it went to another contact of the address
				m.shares[c] = true
				times := fmt.Sprintf("due = now() - %dh", modelHours-mail.hour)
				if c > 1 { // the mail was late
					times = fmt.Sprintf("due = now() - %dh, mailed_at = now() - %dh", modelHours, modelHours-mail.hour)
				}
				track("campaign_plan", c, 0, "campaign = 'own', held = FALSE, duplicate = TRUE, address_group = 1, %s", times)
			default:
				track("sent", c, mail.hour, "campaign = 'own', trigger = 'campaign own'")
				track("mail", c, mail.hour+2, "kind = 's', campaign = 'own'")
			}
			m.mails = append(m.mails, mail)
		}
		for range 5 {
			r := modelReaction{contact: c, hour: rng.IntN(34), mailing: []string{"", "", "", "own", "bulk", "cart", "other"}[rng.IntN(7)]}
			if !ties {
				r.hour |= 1
			}
			switch kind := rng.IntN(6); {
			case kind < 3:
				r.mailing, r.amount = "", 1+rng.IntN(999)
				track("buy", c, r.hour, "amount = %d", r.amount)
			case kind == 3:
				track("mail", c, r.hour, "kind = 'o', campaign = '%s'", r.mailing)
			default:
				if kind == 4 && ties && keys != nil {
					r.key = keys[rng.IntN(len(keys))]
				}
				track("open", c, r.hour, "key = '%s', campaign = '%s'", cmp.Or(r.key, "unknown"), r.mailing)
			}
			m.reactions = append(m.reactions, r)
		}
	}
	for _, statement := range script {
		mustDo(f.T, f.s, statement)
	}
	slices.SortFunc(m.mails, func(a, b modelMail) int {
		return cmp.Or(a.hour-b.hour, cmp.Compare(a.mailing, b.mailing), a.step-b.step)
	})
	return m
}

// mailOf returns the mail that a reaction belongs to, among those that compete.
func (m reportModel) mailOf(r modelReaction, competes func(modelMail) bool) (found modelMail) {
	for _, mail := range m.mails {
		fits := mail.hour < r.hour && r.hour <= mail.hour+modelWindow
		switch {
		case r.key != "":
			fits = mail.key == r.key
		case r.mailing != "":
			fits = mail.mailing == r.mailing && (fits || mail.step == 0 && mail.hour <= r.hour)
		}
		if fits && mail.contact == r.contact && competes(mail) {
			found = mail
		}
	}
	return found
}

// count returns opened, bought and revenue of a row. mailing is empty for the total, and step 0 for all steps.
func (m reportModel) count(mailing string, step, since, before int, lastOnly bool) string {
	isOwn := func(mail modelMail) bool {
		return mail.mailing != "" && mail.mailing == cmp.Or(mailing, mail.mailing) && since <= mail.hour && mail.hour < before
	}
	opened, bought, revenue := map[int]bool{}, map[int]bool{}, 0
	for _, r := range m.reactions {
		if mailing == "" && !lastOnly {
			r.mailing, r.key = "", ""
		}
		mail := m.mailOf(r, func(mail modelMail) bool { return isOwn(mail) || lastOnly && r.mailing == "" })
		isMailed := slices.ContainsFunc(m.mails, func(other modelMail) bool {
			return other.contact == r.contact && isOwn(other) && other.mailing != "own"
		})
		if m.shares[r.contact] && !isMailed {
			r.contact = 0
		}
		switch {
		case !isOwn(mail), mail.step != cmp.Or(step, mail.step):
		case r.amount == 0:
			opened[r.contact] = true
		default:
			bought[r.contact] = true
			revenue += r.amount
		}
	}
	return fmt.Sprint(len(opened), len(bought), revenue)
}

func TestReportEqualsItsModel(t *testing.T) {
	t.Parallel()
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	const openedIf, boughtIf, allRevenue = 21, 23, 25
	for _, ties := range testseed.Sample(t, []bool{true, false}) {
		f := &mailing{clocked: newClocked(t)}
		model := drawReportModel(f.clocked, rng, ties)
		since, before, spent := rng.IntN(8), 16+rng.IntN(20), 0
		for _, r := range model.reactions {
			if since <= r.hour && r.hour < before {
				spent += r.amount
			}
		}
		for _, attribution := range []string{"any_mail", "last_mail"} {
			with := fmt.Sprintf(" WITH (attribution = %s, within = %dh, since = now() - %dh, before = now() - %dh, conditions)", attribution, modelWindow, modelHours-since, modelHours-before)
			answers := f.do("REPORT CAMPAIGNS"+with) + "\n" + f.do("REPORT TRIGGER cart BY STEP"+with)
			rows := strings.FieldsFunc(answers, func(r rune) bool { return r == '\n' })
			if len(rows) != 8 {
				t.Fatalf("%s has the rows %q", with, rows)
			}
			for _, row := range rows {
				cells := strings.Split(row, " | ")
				step, _ := strconv.Atoi(cells[reportPart])
				if cells[reportKind] == "total" {
					cells[0] = ""
					if cells[allRevenue] != strconv.Itoa(spent) {
						t.Errorf("%s: all revenue is %s, not %d", with, cells[allRevenue], spent)
					}
				}
				got := cells[reportOpened] + " " + cells[reportBought] + " " + cells[reportRevenue]
				if want := model.count(cells[0], step, since, before, attribution == "last_mail"); got != want {
					t.Errorf("%s: %q has %s, not %s", with, cells[:3], got, want)
				}
				if !ties && cells[0] != "" {
					f.answers("COUNT "+cells[openedIf], cells[reportOpened])
					f.answers("COUNT "+cells[boughtIf], cells[reportBought])
				}
			}
		}
	}
}
