package campaign

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// habitPeriod is how far back the opens count that tell a contact's best hour.
const habitPeriod = "90d"

// due returns the instant at which a contact's mail is due. It is never null, and never before the plan's clock.
func (p *Plan) due() (string, error) {
	o := p.options
	at := "now()"
	var err error
	switch {
	case o.Switch("best_hour"):
		at, err = p.atBestHour()
	case o.Has("zone"):
		at, err = p.onOwnClock()
	case o.Has("at"):
		at = fmt.Sprintf("coalesce(CAST(%s AS TIMESTAMP), now())", p.Campaign.Options["at"])
	}
	at = "greatest(" + at + ", now())"
	if o.Has("batches") {
		at += fmt.Sprintf(" + (%s %% %s) * %s", p.draw("batches"), p.Campaign.Options["batches"], p.Campaign.Options["batch_gap"])
	}
	return at, err
}

// start returns the option at, where that must be the same for all contacts, and the zone of the base.
func (p *Plan) start() (int64, *calendar.Zone, error) {
	zone, err := calendar.OfBase(p.Schema.Options.TimeZone)
	at := p.options.Instant("at", p.atClock())
	if p.options.Err != nil {
		err = diag.New(diag.Invalid, diag.Span{}, "beside zone or best_hour, the option at is one instant for all contacts").WithHint("write at = '2027-01-31 09:00'")
	}
	return at, zone, err
}

// atBestHour returns the first instant from the start on at which the base's clock shows the contact's best hour.
func (p *Plan) atBestHour() (string, error) {
	start, zone, err := p.start()
	if err != nil {
		return "", err
	}
	start = max(start, p.Campaign.PlanClock)
	var hours []string
	for _, opens := range p.Roles().With(schema.RoleOpened) {
		hours = append(hours, fmt.Sprintf("mode(hour(%s.time) WITHIN %s)", opens, habitPeriod))
	}
	if hours == nil {
		return "", needsOpens("best_hour")
	}
	first := zone.Hour(start)
	wait := fmt.Sprintf("((coalesce(%s, %d) + %d) %% 24) * 1h", strings.Join(hours, ", "), first, 24-first)
	at := timestamp(start) + " + " + wait
	change := zone.NextOffset(start)
	if change >= start+calendar.Day {
		return at, nil
	}
	// The clocks change within these hours. An hour that they skip becomes the next.
	shift := zone.Offset(change) - zone.Offset(start)
	return fmt.Sprintf("CASE WHEN %s < %s THEN %s ELSE %s END + %s", at, timestamp(change+max(shift, 0)), timestamp(start), timestamp(start-shift), wait), nil
}

func needsOpens(option string) error {
	return diag.New(diag.Invalid, diag.Span{}, "the option %s needs to know who has opened mails, and no event type has the role opened", option).
		WithHint("declare it, as in ALTER EVENT open WITH (role = opened)")
}

// onOwnClock returns the instant at which the contact's clock shows what the base's shows at the start.
func (p *Plan) onOwnClock() (string, error) {
	start, zone, err := p.start()
	if err != nil {
		return "", err
	}
	dueIn := func(own *calendar.Zone) int64 {
		due := own.Instant(zone.Local(start))
		if p.options.Switch("next_day") && due < p.Campaign.PlanClock {
			return own.Instant(zone.Local(start) + calendar.Day)
		}
		return due
	}
	byDue := map[int64][]string{dueIn(calendar.UTC): {"UTC"}} // a CASE needs one arm
	for _, spelling := range p.zones {
		due := dueIn(calendar.FindSpelled(spelling))
		byDue[due] = append(byDue[due], spelling)
	}
	var arms strings.Builder
	for _, due := range slices.Sorted(maps.Keys(byDue)) {
		fmt.Fprintf(&arms, " WHEN %s THEN %s", Among("("+p.Campaign.Options["zone"]+")", byDue[due]...), timestamp(due))
	}
	return fmt.Sprintf("CASE%s ELSE %s END", &arms, timestamp(dueIn(zone))), nil
}

// maxZoneSpellings keeps a plan within the size of a statement.
const maxZoneSpellings = 10_000

// readZones finds the values of the option zone that name one. They are read as the sending hours of triggers read them.
func (p *Plan) readZones(ctx context.Context) error {
	if !p.options.Has("zone") {
		return nil
	}
	q, err := p.beforePlan(fmt.Sprintf("SELECT %s AS spelling, count(*) FROM contacts GROUP BY 1", p.Campaign.Options["zone"]))
	if err != nil {
		return err
	}
	return p.each(ctx, q, func(row []schema.Value) error {
		if !row[0].Null() && calendar.FindSpelled(row[0].S) != nil {
			p.zones = append(p.zones, strings.Clone(row[0].S))
		}
		if len(p.zones) > maxZoneSpellings {
			return diag.New(diag.Limit, diag.Span{}, "the option zone has more than %d spellings of time zones", maxZoneSpellings).WithHint("store IANA names")
		}
		return nil
	})
}
