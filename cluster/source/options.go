package source

import (
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// The options that the packages of the kinds read.
const (
	OptionOrigins  = "origins"
	OptionContext  = "context"
	OptionEnvelope = "envelope"
	OptionBegin    = "begin"
)

const (
	optionAnonymous  = "anonymous"
	optionRate       = "rate"
	optionAttributes = "new_attributes"
	optionEvents     = "new_events"
	optionProperties = "new_properties"
	optionParked     = "parked_mib"
	optionPassword   = "password"

	none = "none"
)

// Limits of the options.
const (
	maxListed      = 100 // values of one option
	maxOptionBytes = 64 << 10
	maxRate        = 10_000_000
	maxParkedMiB   = 128 // SHOW PARKED sorts them within the memory of a statement
)

// kinds has the kinds of the catalog by those of the language.
var kinds = [...]catalog.SourceKind{ast.SourceTracking: catalog.Tracking, ast.SourceWebhook: catalog.Webhook, ast.SourceKafka: catalog.Kafka}

// optionsOf has the names of the options of each kind.
var optionsOf = map[catalog.SourceKind][]string{
	catalog.Tracking: {OptionOrigins, optionAnonymous, OptionContext, optionRate, optionAttributes, optionEvents, optionProperties, optionParked},
	catalog.Webhook:  {OptionEnvelope, optionRate, optionAttributes, optionProperties, optionParked},
	catalog.Kafka:    append([]string{OptionEnvelope, OptionBegin, optionAttributes, optionProperties, optionParked}, ast.BrokerOptions...),
}

var listOptions = []string{OptionOrigins, OptionContext}

// envelopeOf has the envelope that each kind can open.
var envelopeOf = map[catalog.SourceKind]string{catalog.Webhook: "sns", catalog.Kafka: "debezium"}

// Define checks CREATE SOURCE under a schema. Of a topic's URL and ast.BrokerOptions it checks only that they are texts.
func Define(stmt *ast.CreateSource, sch *schema.Schema, opt bind.Options) (*catalog.SourceDefinition, error) {
	d := &catalog.SourceDefinition{Kind: kinds[stmt.Kind], Options: map[string]string{}, Lists: map[string][]string{}, Secrets: map[string]string{}}
	var err error
	if d.URL, err = write.CreateSource(stmt, sch, opt); err != nil {
		return nil, err
	}
	if stmt.Into != nil {
		d.Target, d.Mapping = stmt.Into.Name, print.Mapping(stmt.Copy())
		for _, a := range stmt.Map {
			d.Mapped = append(d.Mapped, ast.Dotted(a.Name.Parts))
		}
		if err := checkMapping(stmt.Copy(), sch, opt); err != nil {
			return nil, err
		}
	}
	settings, err := write.Settings(stmt, stmt.Settings, optionsOf[d.Kind], listOptions, opt)
	for _, s := range settings {
		if takes := checkSetting(d.Kind, s); takes != "" {
			return nil, diag.New(diag.Invalid, s.At, "the option %s has a value that it cannot take", s.Name).WithHint("it takes %s", takes)
		}
		switch {
		case slices.Contains(listOptions, s.Name):
			d.Lists[s.Name] = s.Values
		case s.Name == optionPassword:
			d.Secrets[s.Name] = s.Values[0]
		default:
			d.Options[s.Name] = s.Values[0]
		}
	}
	return d, err
}

// checkSetting says what an option takes, unless that is what it has.
func checkSetting(kind catalog.SourceKind, s write.Setting) (takes string) {
	unless := func(ok bool, takes string) string {
		if ok {
			return ""
		}
		return takes
	}
	upTo := func(least, most int) string {
		n, err := strconv.Atoi(s.Values[0])
		return unless(err == nil && n >= least && n <= most, "a whole number from "+strconv.Itoa(least)+" to "+strconv.Itoa(most))
	}
	if len(s.Values) > maxListed || len(strings.Join(s.Values, "")) > maxOptionBytes {
		return "at most " + strconv.Itoa(maxListed) + " values, of " + strconv.Itoa(maxOptionBytes) + " bytes together"
	}
	switch s.Name {
	case OptionOrigins:
		return unless(!slices.ContainsFunc(s.Values, isNoOrigin), "scheme and host without a path, like 'https://shop.example', or '*'")
	case OptionContext:
		return unless(!slices.ContainsFunc(s.Values, func(path string) bool { return slices.Contains(strings.Split(path, "."), "") }), "paths like 'page.referrer'")
	case OptionEnvelope:
		return unless(s.Values[0] == envelopeOf[kind], envelopeOf[kind])
	case OptionBegin:
		return unless(s.Values[0] == catalog.FromStart || s.Values[0] == catalog.FromNow, "start or now")
	case optionAnonymous:
		d, err := calendar.ParseDuration(s.Values[0])
		return unless(s.Values[0] == none || err == nil && d.Months == 0 && d.MS >= 1000, "how long a silent visitor is kept, like 30d, or none to store no visitors")
	case optionRate:
		return upTo(1, maxRate)
	case optionParked:
		return upTo(1, maxParkedMiB)
	case optionAttributes:
		return upTo(0, schema.MaxAttributes)
	case optionEvents, optionProperties:
		return upTo(0, schema.MaxEventTypes)
	}
	return ""
}

func isNoOrigin(origin string) bool {
	u, err := url.Parse(origin)
	return origin != "*" && (err != nil || u.Host == "" || origin != u.Scheme+"://"+u.Host || strings.Contains(origin, "*"))
}

// number returns an option that Define has checked.
func number(src *catalog.Source, option string, otherwise int) int {
	if n, err := strconv.Atoi(src.Options[option]); err == nil {
		return n
	}
	return otherwise
}

// budgetOf returns how many names a source may add. A key that pages publish leaves half of each event type to others.
func budgetOf(src *catalog.Source) catalog.Budget {
	b := catalog.Budget{
		Attributes: number(src, optionAttributes, 200), Events: number(src, optionEvents, 200), Properties: number(src, optionProperties, 1000),
		PerEvent: schema.MaxProps,
	}
	if src.Kind == catalog.Tracking {
		b.PerEvent /= 2
	}
	return b
}

// visitorsKeptFor returns for how many ms after its last message a visitor is kept; 0 is for ever.
func visitorsKeptFor(src *catalog.Source) int64 {
	d, _ := calendar.ParseDuration(src.Options[optionAnonymous]) // the zero duration after an error
	return d.MS
}

// seenEvery returns how old the note of a visitor's last message may get, in ms. To renew it costs a write.
func seenEvery(src *catalog.Source) int64 {
	if kept := visitorsKeptFor(src); kept > 0 {
		return min(kept/100, time.Hour.Milliseconds())
	}
	return time.Hour.Milliseconds()
}

// ShownOptions returns the options of a source as WITH has them, without the values of secrets.
func ShownOptions(src *catalog.Source) string {
	shown := map[string]string{}
	for name, value := range src.Options {
		if shown[name] = value; strings.Trim(value, "0123456789abcdefghijklmnopqrstuvwxyz") != "" || slices.Contains([]string{"user", "ca"}, name) {
			shown[name] = lex.Quote(value, '\'')
		}
	}
	for name, values := range src.Lists {
		quoted := make([]string, len(values))
		for i, v := range values {
			quoted[i] = lex.Quote(v, '\'')
		}
		shown[name] = "(" + strings.Join(quoted, ", ") + ")"
	}
	for name := range src.Secrets {
		shown[name] = "'…'"
	}
	var all []string
	for _, name := range slices.Sorted(maps.Keys(shown)) {
		all = append(all, name+" = "+shown[name])
	}
	return strings.Join(all, ", ")
}
