package source

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/source/signature"
	"github.com/musterdb/muster/cluster/marketing/preset"
	"github.com/musterdb/muster/cluster/transport/broker"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// The options that the protocols' packages read.
const (
	OptionOrigins  = "origins"
	OptionContext  = "context"
	OptionEnvelope = "envelope"
	OptionBegin    = "begin"
)

// The values of catalog.OptionKeyFormat.
const (
	keyFormatText    = "text"    // also JSON and Avro
	KeyFormatInteger = "integer" // four or eight bytes, the most significant first
)

// OptionPaused makes a source paused, so that it reads nothing of its topic before a RESUME. It is no part of the stored definition.
const OptionPaused = "paused"

const (
	optionAnonymous   = "anonymous"
	optionRate        = "rate"
	optionAttributes  = "new_attributes"
	optionEvents      = "new_events"
	optionProperties  = "new_properties"
	optionParked      = "parked_mib"
	optionPassword    = "password"
	optionEach        = "each"
	optionNull        = "null"
	optionOnDelete    = "on_delete"
	optionOnKeyChange = "on_key_change"
	optionPreset      = "preset"
	optionContactKey  = "contact_key"
	optionChannel     = "channel"
	optionSignature   = "signature"
	optionSecret      = "secret"

	none = "none"
)

// Limits of the options.
const (
	maxListed      = 100 // values of one option
	maxOptionBytes = 64 << 10
	maxRate        = 10_000_000
	maxParkedMiB   = 128 // SHOW PARKED sorts them within the memory of a statement
)

// kinds maps the parser's kinds of sources to the catalog's.
var kinds = [...]catalog.SourceKind{ast.SourceTracking: catalog.Tracking, ast.SourceWebhook: catalog.Webhook, ast.SourceKafka: catalog.Kafka}

// dialectOptions say how the texts of records are written, as those of COPY with the same names do.
var dialectOptions = []string{"timezone", "dates", "decimal", "sets", "ids", "short_years", "percent", "zeros", "currencies"}

// recordOptions are the options of all sources with a target.
var recordOptions = slices.Concat(
	[]string{OptionEnvelope, optionEach, ast.SettingTime, optionNull, optionUnmatched}, dialectOptions,
	[]string{optionAttributes, optionProperties, optionParked, optionOrder})

var registryOptions = []string{broker.OptionRegistry, broker.OptionRegistryCA, broker.OptionRegistryUser, broker.OptionRegistryPassword}

// secretOptions are never shown.
var secretOptions = []string{optionPassword, optionSecret, broker.OptionRegistryPassword}

// optionsOf has the names of the options of each kind.
var optionsOf = map[catalog.SourceKind][]string{
	catalog.Tracking: {OptionOrigins, optionAnonymous, OptionContext, optionRate, optionAttributes, optionEvents, optionProperties, optionParked, optionOrder, OptionAddress, optionIDs},
	catalog.Webhook:  slices.Concat(recordOptions, []string{optionRate, optionPreset, optionContactKey, optionChannel, optionSignature, optionSecret}),
	catalog.Kafka:    slices.Concat(recordOptions, []string{OptionBegin, OptionPaused, optionOnDelete, optionOnKeyChange, catalog.OptionKeyFormat}, ast.BrokerOptions, registryOptions),
}

var listOptions = []string{OptionOrigins, OptionContext, optionNull}

// envelopeOf has the value of the option envelope that each kind of source supports.
var envelopeOf = map[catalog.SourceKind]string{catalog.Webhook: "sns", catalog.Kafka: "debezium"}

// Define validates CREATE SOURCE against a schema, and returns the definition to store. Of a topic's URL and the options for its brokers
// and its registry, it checks only that they are texts. old is the source of that name, or nil.
func Define(stmt *ast.CreateSource, old *catalog.Source, sch *schema.Schema, opt bind.Options) (*catalog.SourceDefinition, error) {
	d := &catalog.SourceDefinition{Kind: kinds[stmt.Kind], Options: map[string]string{}, Lists: map[string][]string{}, Secrets: map[string]string{}}
	var err error
	d.URL, err = write.CreateSource(stmt, sch, opt)
	if err != nil {
		return nil, err
	}
	if stmt.Into != nil {
		d.Target, d.Mapping = stmt.Into.Name, print.Mapping(stmt.Copy())
	}
	if stmt.By != nil {
		d.FindsBy = ast.Dotted(stmt.By.Parts)
	}
	if stmt.Where != nil {
		d.Where = print.Expr(stmt.Where)
	}
	settings, err := write.Settings(stmt, stmt.Settings, optionsOf[d.Kind], listOptions, opt)
	for _, s := range settings {
		if expected := checkSetting(d.Kind, s); expected != "" {
			return nil, diag.New(diag.Invalid, s.At, "the option %s has a value that it cannot take", s.Name).WithHint("it takes %s", expected)
		}
		switch {
		case slices.Contains(listOptions, s.Name):
			d.Lists[s.Name] = s.Values
		case slices.Contains(secretOptions, s.Name):
			d.Secrets[s.Name] = s.Values[0]
		default:
			d.Options[s.Name] = s.Values[0]
		}
	}
	// A tracking source has no INTO, and no mapping to check.
	if err != nil || stmt.Into == nil {
		return d, cmp.Or(err, checkAddress(d, sch))
	}
	if err := cmp.Or(keepSecrets(stmt, d, old), checkProvider(stmt, d), checkChannel(stmt, d, sch)); err != nil {
		return nil, err
	}
	spec, err := newSpec(stmt, d)
	if err != nil {
		return nil, err
	}
	for _, a := range spec.stmt.Map {
		d.Mapped = append(d.Mapped, ast.Dotted(a.Name.Parts))
	}
	if spec.provider != nil {
		d.Others = spec.provider.otherTargets(sch)
		for _, a := range spec.provider.listed {
			d.Attributes = append(d.Attributes, ast.Dotted(a.Name.Parts))
		}
		sch, err = spec.provider.withTargets(sch)
		if err != nil {
			return nil, err
		}
	}
	if d.FindsBy != "" && d.Options[optionUnmatched] == "" {
		d.Options[optionUnmatched] = spec.defaultUnmatched(sch)
	}
	return d, cmp.Or(spec.check(sch, opt), spec.checkOrigin(d.Kind), checkTarget(stmt, d, sch))
}

// checkTarget refuses the options that mean nothing for the target of a source.
func checkTarget(stmt *ast.CreateSource, d *catalog.SourceDefinition, sch *schema.Schema) error {
	ev, exists := sch.Event(d.Target)
	contacts, objects := d.Target == bind.ContactsTable, exists && ev.Object
	debezium := d.Options[OptionEnvelope] != ""
	for _, s := range stmt.Settings {
		name, value := s.Name.Name, d.Options[s.Name.Name]
		var wrong, hint string
		switch {
		case name == ast.SettingTime && !contacts && !objects:
			wrong, hint = "the option time is for contacts and objects", "write time = … in the list"
		case name == optionOnKeyChange && (!contacts || !debezium):
			wrong, hint = "on_key_change is for Debezium's changes into contacts", "leave it out"
		case name == catalog.OptionKeyFormat && debezium:
			wrong, hint = "Debezium's keys have the format of its values", "leave key_format out"
		case name == optionUnmatched && d.FindsBy == "":
			wrong, hint = "unmatched is for a list that finds contacts BY an attribute", "leave it out"
		case name == optionUnmatched && value == unmatchedCreate && d.Kind != catalog.Webhook:
			wrong, hint = "a topic that finds contacts BY an attribute creates none", "write skip or park"
		case name == optionUnmatched && value == unmatchedCreate:
			attr, _ := sch.Attr(d.FindsBy)
			if err := write.CheckCreatesBy(attr, stmt.By); err != nil {
				return err
			}
		case d.FindsBy != "" && contacts && (name == optionOnDelete && value == OnDeleteDelete || name == optionOnKeyChange && value == onKeyMerge):
			wrong, hint = "a source that finds contacts BY an attribute creates, deletes and merges none", "write on_delete = clear, ignore or park"
		case name != optionOnDelete:
		case value == OnDeleteClear && !contacts:
			wrong, hint = "on_delete = clear is for the attributes of contacts", "write delete, ignore or park"
		case value == OnDeleteClear && !debezium && takesAll(stmt.Copy()):
			wrong, hint = "a tombstone does not say which attributes its record had", "name them all in the list, without *"
		case value == OnDeleteDelete && !contacts && !objects:
			wrong, hint = "a source deletes no events", "write ignore or park, or read into a type of objects"
		case value == OnDeleteDelete && objects && d.Options[optionEach] != "":
			wrong, hint = "a key does not say which elements its record had", "write ignore or park"
		}
		if wrong != "" {
			return diag.New(diag.Invalid, s.Name.At, "%s", wrong).WithHint("%s", hint)
		}
	}
	return nil
}

// FollowTable sets the default on_delete = delete in a definition that reads Debezium's changes into objects. old is the source that it
// replaces, or nil. If that source did not delete, the default is not set, so that replacing a source never makes it start deleting.
func FollowTable(d *catalog.SourceDefinition, old *catalog.Source, sch *schema.Schema) {
	ev, exists := sch.Event(d.Target)
	readsTable := d.Kind == catalog.Kafka && d.Options[OptionEnvelope] != "" && exists && ev.Object && d.Options[optionEach] == ""
	if readsTable && d.Options[optionOnDelete] == "" && (old == nil || old.Options[optionOnDelete] == OnDeleteDelete) {
		d.Options[optionOnDelete] = OnDeleteDelete
	}
}

// OptionsToRecreate returns the options with which a new source does what a stored one does. They differ if a default has changed.
func OptionsToRecreate(d *catalog.SourceDefinition, sch *schema.Schema) map[string]string {
	recreated := *d
	recreated.Options = explicitOptions(d)
	FollowTable(&recreated, nil, sch)
	if OnDelete(&recreated) != OnDelete(d) {
		recreated.Options[optionOnDelete] = OnDelete(d)
	}
	return recreated.Options
}

// checkSetting returns "" if an option's value is valid, and otherwise a description of the values that it takes.
func checkSetting(kind catalog.SourceKind, s write.Setting) (expected string) {
	unless := func(ok bool, expected string) string {
		if ok {
			return ""
		}
		return expected
	}
	upTo := func(lowest, highest int) string {
		n, err := strconv.Atoi(s.Values[0])
		return unless(err == nil && n >= lowest && n <= highest, "a whole number from "+strconv.Itoa(lowest)+" to "+strconv.Itoa(highest))
	}
	if len(s.Values) > maxListed || len(strings.Join(s.Values, "")) > maxOptionBytes {
		return "at most " + strconv.Itoa(maxListed) + " values, of " + strconv.Itoa(maxOptionBytes) + " bytes together"
	}
	oneOf := func(values ...string) string {
		return unless(slices.Contains(values, s.Values[0]), strings.Join(values[:len(values)-1], ", ")+" or "+values[len(values)-1])
	}
	if slices.Contains(dialectOptions, s.Name) {
		if err := new(tabular.Dialect).Set(s.Name, s.Values[0]); err != nil {
			return "what COPY takes: " + err.Error()
		}
	}
	switch s.Name {
	case optionEach:
		return unless(s.Values[0] != "", "the key of an array, like 'line_items' or 'data.items'")
	case optionPreset:
		return oneOf(preset.Names()...)
	case optionSignature:
		return oneOf(append(signature.Names(), none)...)
	case optionContactKey:
		return unless(s.Values[0] != "", "the key of the metadata that has the contact's id, like 'user_id'")
	case optionOnDelete:
		return oneOf(OnDeleteDelete, OnDeleteClear, OnDeleteIgnore, OnDeletePark)
	case optionUnmatched:
		return oneOf(unmatchedSkip, unmatchedPark, unmatchedCreate)
	case catalog.OptionKeyFormat:
		return oneOf(keyFormatText, KeyFormatInteger)
	case optionOnKeyChange:
		return oneOf(onKeyMerge, onKeyDelete)
	case OptionOrigins:
		return unless(!slices.ContainsFunc(s.Values, isNoOrigin), "scheme and host without a path, like 'https://shop.example', or '*'")
	case OptionContext:
		return unless(!slices.ContainsFunc(s.Values, func(path string) bool { return slices.Contains(strings.Split(path, "."), "") }), "paths like 'page.referrer'")
	case OptionEnvelope:
		return unless(s.Values[0] == envelopeOf[kind], envelopeOf[kind])
	case OptionBegin:
		return oneOf(catalog.FromStart, catalog.FromNow)
	case OptionPaused:
		return oneOf("true", "false")
	case optionAnonymous:
		d, err := calendar.ParseDuration(s.Values[0])
		return unless(s.Values[0] == none || err == nil && d.Months == 0 && d.MS >= 1000, "how long a silent visitor is kept, like 30d, or none to store no visitors")
	case OptionAddress:
		return unless(s.Values[0] != "" && s.Values[0] != "id" && len(s.Values[0]) <= schema.MaxNameBytes, "the name of the trait with the address, like email")
	case optionOrder:
		return unless(s.Values[0] == orderByTime || s.Values[0] == orderByArrival, "time, or arrival to let each message overwrite")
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

// intOption returns a numeric option, or a default if it is not set. Define has validated it.
func intOption(src *catalog.Source, option string, otherwise int) int {
	if n, err := strconv.Atoi(src.Options[option]); err == nil {
		return n
	}
	return otherwise
}

// budgetOf returns how many names a source may add to the schema. A tracking key may be public, so such a source may fill only half of the
// properties of an event type.
func budgetOf(src *catalog.Source) catalog.Budget {
	b := catalog.Budget{
		Attributes: intOption(src, optionAttributes, 200), Events: intOption(src, optionEvents, 200), Properties: intOption(src, optionProperties, 1000),
		PerEvent: schema.MaxProps,
	}
	if src.Kind == catalog.Tracking {
		b.PerEvent /= 2
	}
	return b
}

// visitorRetention returns for how many ms a visitor is kept after its last message; 0 is for ever.
func visitorRetention(src *catalog.Source) int64 {
	d, _ := calendar.ParseDuration(src.Options[optionAnonymous]) // the zero duration after an error
	return d.MS
}

// seenRefreshInterval returns how stale a visitor's attribute seen may get, in ms. Each refresh costs a write.
func seenRefreshInterval(src *catalog.Source) int64 {
	if kept := visitorRetention(src); kept > 0 {
		return min(kept/100, time.Hour.Milliseconds())
	}
	return time.Hour.Milliseconds()
}

// ShownOptions returns the options of a source as WITH has them, without the values of secrets.
func ShownOptions(src *catalog.Source) string {
	shown := map[string]string{}
	for name, value := range explicitOptions(&src.SourceDefinition) {
		shown[name] = value
		isWord := strings.Trim(value, "0123456789abcdefghijklmnopqrstuvwxyz") == "" && name != "ca" && !slices.Contains(ast.QuotedSettings, name)
		if !isWord && name != ast.SettingTime {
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

// HowMapped returns a fingerprint of the parts of a definition that decide which rows a record becomes. Kafka sources store its digest with
// a block in flight, also across an upgrade. So the text of an existing definition must never change: an option is added only if it is set.
func HowMapped(d *catalog.SourceDefinition) string {
	if d.MappedAs != "" { // a rename changes no row
		return d.MappedAs
	}
	text := fmt.Sprintf("%q %q %q", d.Target, d.Mapping, d.Options[OptionEnvelope])
	for _, name := range slices.Concat([]string{optionEach, ast.SettingTime, optionOnDelete, optionOnKeyChange, broker.OptionRegistry, catalog.OptionKeyFormat}, dialectOptions) {
		if value, given := d.Options[name]; given {
			text += fmt.Sprintf(" %s=%q", name, value)
		}
	}
	if d.Where != "" || len(d.Lists[optionNull]) > 0 {
		text += fmt.Sprintf(" %q %q", d.Where, d.Lists[optionNull])
	}
	return text
}
