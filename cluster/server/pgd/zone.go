package pgd

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/cluster/server/pgd/internal/pglex"
	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// The setting TimeZone. Queries and writes are read in it, and instants are written in it. Definitions keep the base's zone.

var namesOfUTC = []string{"UTC", "GMT", "ETC/UTC", "ETC/GMT", "Z", "0", "+00", "+00:00", "GMT+00:00", "GMT-00:00"}

// posixOffset is how POSIX and so PostgreSQL write an offset: its sign is that of the way to Greenwich, so GMT-01:00 is east of it.
var posixOffset = regexp.MustCompile(`(?i)^(?:UTC|GMT)?([+-])(\d\d?)(?::(\d\d))?$`)

// zoneNamed returns the zone that PostgreSQL means by a value of TimeZone, or nil.
func zoneNamed(value string) *calendar.Zone {
	if slices.Contains(namesOfUTC, strings.ToUpper(value)) {
		return calendar.UTC
	}
	if hours, err := strconv.Atoi(value); err == nil { // a number alone counts to the east
		return calendar.Find(fmt.Sprintf("%+03d:00", hours))
	}
	if parts := posixOffset.FindStringSubmatch(value); parts != nil {
		sign := map[string]string{"+": "-", "-": "+"}[parts[1]]
		return calendar.Find(fmt.Sprintf("%s%02s:%02s", sign, parts[2], parts[3]))
	}
	// Of the other spellings that Muster reads in data, PostgreSQL knows only those in other capitals.
	if zone := calendar.FindSpelled(value); zone != nil && strings.EqualFold(zone.Name(), value) {
		return zone
	}
	return nil
}

// readZoneInterval reads what follows SET TIME ZONE INTERVAL. Unlike an offset in quotes, an interval counts to the east.
func readZoneInterval(s *pglex.Scanner, local bool) *command {
	if !s.Token.IsValue() {
		return nil
	}
	text := s.Next().Text
	precision := int64(1)
	unit := " seconds"
	switch {
	case s.Take("hour", "to", "minute"):
		precision = calendar.Minute
		unit = " minutes"
	case s.Take("hour"):
		precision = calendar.Hour
		unit = " hours"
	}
	if _, err := strconv.Atoi(text); err == nil {
		text += unit
	}
	return tagged("SET", func(c *conn) error {
		interval, err := pgvalue.Format{Type: pgvalue.Interval}.Decode([]byte(text))
		west := -interval.I / precision * precision
		if err != nil || interval.Kind != schema.KindDuration || west%calendar.Minute != 0 {
			return invalid("the interval %.64q is no offset of a time zone", text).WithHint("write INTERVAL '+02:00' HOUR TO MINUTE")
		}
		sign := "+"
		if west < 0 {
			sign = "-"
		}
		minutes := max(west, -west) / calendar.Minute
		return c.set("timezone", fmt.Sprintf("GMT%s%02d:%02d", sign, minutes/60, minutes%60), local)
	})
}

func acceptZone(c *conn, value string) (string, error) {
	if own := c.baseZone.Name(); strings.EqualFold(value, own) {
		return own, nil
	}
	zone := zoneNamed(value)
	if zone == nil {
		return "", invalid("there is no time zone %.64q", value).WithHint("write UTC, or a name such as Europe/Berlin")
	}
	return zone.Name(), nil
}

// firstZone takes the zone of the startup message. JDBC always sends that of its machine, so it counts only in the dialect postgresql:
// in Muster's, programs rely on the base's days.
func (c *conn) firstZone(value string) {
	name, err := acceptZone(c, value)
	own := c.baseZone.Name()
	switch {
	case name == own:
	case err == nil && c.settings.dialect == ast.PostgreSQL:
		c.store("timezone", name, false)
	default:
		c.warn("", diag.Warning{
			Msg:  fmt.Sprintf("days and hours are those of the base's time zone %s, not of %.64s", own, value),
			Hint: "set the tool's time zone to " + own + ", or send SET TIME ZONE",
		})
	}
}
