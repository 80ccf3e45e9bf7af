package api

import (
	"context"

	"github.com/musterdb/muster/cluster/api/internal/describe"
	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/finder"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/cluster/intake/source/tracking"
	"github.com/musterdb/muster/cluster/intake/source/webhook"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/marketing/merge"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// Sources returns the writer of the node's sources. It needs no login: a source is authenticated by its key, or is run by the server.
func (s *Service) Sources() *source.Writer { return s.sources }

func (s *Service) newSources() *source.Writer {
	return source.New(s.node, source.Config{
		Intake: s.intake, Resend: webhook.Resend, Bind: s.Local().plan, Wrote: s.metrics.wrote, Logger: s.cfg.Logger, Memory: s.node.MemoryLimit(),
		Merging: func(sch *schema.Schema, from string) bool { return merge.Unfinished(s.node.Catalog(), sch, from) },
		Merge: func(ctx context.Context, sch *schema.Schema, from, into string) error {
			_, err := merge.Visitor(ctx, s.node, identity.Of(s.node, sch), sch, from, into)
			return err
		},
	})
}

// boundSource checks CREATE SOURCE. It returns the change, and the source that it replaces or nil.
func (x *execution) boundSource(stmt *ast.CreateSource, sch *schema.Schema, opt bind.Options) (*catalog.SourceChange, *catalog.Source, error) {
	old := x.node.Catalog().Source(sch.Base, stmt.Name.Name)
	d, err := source.Define(stmt, old, sch, opt)
	if err == nil && d.Kind == catalog.Kafka {
		err = x.checkTopic(d.URL, d.Options, d.Secrets, stmt.URL, stmt.Settings)
	}
	// Finding contacts by an attribute reads that attribute, so the creator's policy must allow it. A preset may be about to create it.
	if err == nil {
		if _, exists := sch.Attr(d.FindsBy); exists {
			err = finder.New(x.node).Check(finder.Question{Base: sch.Name, By: d.FindsBy, Permit: x.permit})
		}
	}
	if err != nil {
		return nil, nil, err
	}
	ch := &catalog.SourceChange{Name: stmt.Name.Name, Replace: stmt.Replace, Definition: d, Paused: d.Options[source.OptionPaused] == "true"}
	delete(d.Options, source.OptionPaused)
	if stmt.Into != nil && x.tracksPersonalValues() {
		if err := write.CheckPersonalMapping(stmt.Copy(), sch); err != nil {
			return nil, nil, err
		}
	}
	source.FollowTable(d, old, sch)
	if old != nil {
		ch.ID = old.ID
		err = old.Replaceable(ch)
	}
	return ch, old, err
}

func checkCreateSource(x *execution, stmt *ast.CreateSource, sch *schema.Schema, opt bind.Options) error {
	ch, old, err := x.boundSource(stmt, sch, opt)
	if old != nil && stmt.IfNotExists {
		return nil
	}
	if err == nil {
		x.foreseen = channelsApartFrom(ch, old, sch, x.policy(sch).Mask)
	}
	return err
}

// createSource runs CREATE SOURCE.
func (x *execution) createSource(ctx context.Context, stmt *ast.CreateSource) error {
	sch, err := x.schema()
	if err != nil {
		return err
	}
	// A replacement keeps the secret, which may just have been set through another node.
	if err := x.node.SyncCatalog(ctx); err != nil {
		return err
	}
	opt := x.bindOptions(sch)
	var differences []diag.Warning
	if x.req.Dialect == ast.PostgreSQL {
		opt.Differs = func(w diag.Warning) { differences = append(differences, w) }
	}
	stmt, err = x.sources.WithAddressAttributes(ctx, stmt, sch, opt)
	if err != nil {
		return err
	}
	ch, old, err := x.boundSource(stmt, sch, opt)
	if err == nil && x.req.Dialect == ast.PostgreSQL {
		err = x.refuseMappingOfTwoMeanings(stmt, differences)
	}
	if err != nil {
		return err
	}
	// The catalog checks the version too, but by then Prepare would have created the event type.
	if err := x.node.NeedVersion(ch.Definition.NeedsVersion()); err != nil {
		return err
	}
	warning, err := x.sources.Prepare(ctx, stmt, ch.Definition, sch)
	if err != nil {
		return err
	}
	if warning != "" {
		x.warnOf(warning)
	}
	if err := noteMailProvider(ctx, x, sch, ch.Definition); err != nil {
		return err
	}
	for _, apart := range channelsApartFrom(ch, old, sch, x.policy(sch).Mask) {
		x.addWarning(apart)
	}
	did := "replaced"
	if old == nil {
		// If another statement creates the source meanwhile, this one must fail. A replacement keeps the old key, so the key in this
		// answer would not work.
		did = "created"
		ch.Replace = false
		if stmt.Kind != ast.SourceKafka {
			var key string
			key, ch.Key = source.NewKey()
			did += "; its key" + protocol.SecretFollows + key
		}
	}
	// The shards must record when attributes are written before the source's first message can arrive.
	if err := x.sources.KeepOrder(ctx, sch, ch.Definition); err != nil {
		return err
	}
	err = x.node.ChangeSource(ctx, sch, catalog.OpPutSource, ch)
	if err == nil && old != nil {
		err = x.sources.AwaitReplaced(ctx, old.Ref())
	}
	return x.confirm(err, "source %s %s", ch.Name, did)
}

// boundSourceControl returns the source that a statement is about.
func (x *execution) boundSourceControl(stmt *ast.ControlSource, sch *schema.Schema, _ bind.Options) (*catalog.Source, error) {
	src, err := describe.FindSource(x.node.Catalog(), sch, stmt.Name)
	switch {
	case err != nil:
		return nil, err
	case src.Kind != catalog.Kafka && (stmt.Start || stmt.Now):
		return nil, diag.New(diag.Invalid, stmt.Name.At, "the source %q is posted to, so it has no position", src.Name).WithHint("leave FROM out")
	case src.Kind == catalog.Kafka && stmt.Action == ast.RotateKey:
		return nil, diag.New(diag.Invalid, stmt.Name.At, "the source %q reads a topic, so it has no key", src.Name).
			WithHint("CREATE OR REPLACE SOURCE gives it another password")
	}
	_, err = write.KeyOverlap(stmt)
	return src, err
}

// controlSource runs the statements about a source that exists: PAUSE, RESUME, DROP, ROTATE KEY, and those about parked messages.
func (x *execution) controlSource(ctx context.Context, stmt *ast.ControlSource) error {
	sch, err := x.schema()
	if err != nil {
		return err
	}
	src, err := x.boundSourceControl(stmt, sch, bind.Options{})
	if err != nil {
		return err
	}
	ch := &catalog.SourceChange{Name: src.Name, ID: src.ID}
	change := func(op catalog.Op) error { return x.node.ChangeSource(ctx, sch, op, ch) }
	switch stmt.Action {
	case ast.PauseSource:
		return x.confirm(change(catalog.OpPauseSource), "source %s paused", src.Name)
	case ast.DropSource:
		err = change(catalog.OpDropSource)
		// The parked messages go after the source, which could otherwise park more.
		if err == nil {
			_, _ = x.sources.DropParked(ctx, src) // if this fails, they expire
		}
		return x.confirm(err, "source %s dropped", src.Name)
	case ast.DropSourceParked:
		dropped, err := x.sources.DropParked(ctx, src)
		return x.confirm(err, "source %s dropped %d parked", src.Name, dropped)
	case ast.ResendSourceParked:
		return x.resendParked(ctx, src)
	case ast.RotateKey:
		return x.rotateKey(ctx, stmt, sch, ch)
	}
	if stmt.Start {
		ch.From = catalog.FromStart
	} else if stmt.Now {
		ch.From = catalog.FromNow
	}
	return x.confirm(change(catalog.OpResumeSource), "source %s resumed", src.Name)
}

// resendParked runs RESEND PARKED OF SOURCE.
func (x *execution) resendParked(ctx context.Context, src *catalog.Source) error {
	send := webhook.Resend
	if src.Kind == catalog.Tracking {
		send = tracking.Resend
	}
	done, err := x.sources.Resend(ctx, src, send)
	return x.confirm(err, "source %s stored %d parked, and %d stay parked", src.Name, done.Stored, done.Parked)
}

func (x *execution) rotateKey(ctx context.Context, stmt *ast.ControlSource, sch *schema.Schema, ch *catalog.SourceChange) error {
	overlap, err := write.KeyOverlap(stmt)
	if err != nil {
		return err
	}
	key, hash := source.NewKey()
	ch.Key = hash
	ch.At = x.node.Wall()
	old := "no longer works"
	ch.Until = ch.At + overlap
	if overlap > 0 {
		old = "works until " + calendar.FormatTimestamp(ch.Until)
	}
	return x.confirm(x.node.ChangeSource(ctx, sch, catalog.OpRotateKey, ch), "the old key of source %s %s; its new key%s%s", ch.Name, old, protocol.SecretFollows, key)
}

func checkShowSourceParked(x *execution, stmt *ast.ShowSourceParked, sch *schema.Schema, _ bind.Options) error {
	_, err := describe.FindSource(x.node.Catalog(), sch, stmt.Source)
	return err
}

// SourceTotals is what one source has done on this node.
type SourceTotals struct {
	Base, Source string
	Kind         catalog.SourceKind
	State        string // one of source.States
	source.Counts
}

// SourceTotals returns the metrics of at most limit sources, of all bases. Those that fail or lag come first.
func (s *Service) SourceTotals(limit int) (out []SourceTotals) {
	cat := s.node.Catalog()
	for _, sch := range cat.Bases() {
		for _, src := range cat.Sources(sch.Base) {
			counts := s.sources.Meter(src).Counts()
			out = append(out, SourceTotals{cat.ShownName(sch), src.Name, src.Kind, source.StateOf(src, counts, s.node.Wall()), counts})
		}
	}
	return mostUrgent(out, limit, func(t SourceTotals) urgency {
		return urgency{unhealthy: t.State == "failing" || t.State == "stopped", lag: t.Behind, size: int64(t.Received)}
	})
}

// AddressAttributes is source.Writer.AddressAttributes for whoever may read the schema.
func (s *Session) AddressAttributes(ctx context.Context, base string) (map[string]string, error) {
	return guarded(ctx, s, policy.Base("schema", policy.AnyRole), base, func(ctx context.Context) (map[string]string, error) {
		sch, err := s.node.Schema(base)
		if err != nil {
			return nil, err
		}
		return s.sources.AddressAttributes(ctx, sch.Base)
	})
}
