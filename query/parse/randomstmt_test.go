package parse

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/query/ast"
)

// stmt makes a random statement.
func (g *generator) stmt() ast.Stmt {
	s := choose(g, g.question, g.question, g.question, g.segments, g.definition, g.change, g.table, g.explored, g.trigger, g.source, g.described, g.campaign)()
	g.note(s)
	return s
}

func (g *generator) cond() ast.Expr { return g.expr(1 + g.IntN(maxRandomDepth)) }

func (g *generator) maybe() ast.Expr {
	if g.one(2) {
		return nil
	}
	return g.cond()
}

func (g *generator) question() ast.Stmt {
	switch g.IntN(6) {
	case 0:
		return g.query()
	case 1:
		inner := g.stmt()
		if x, ok := inner.(*ast.Explain); ok {
			inner = x.Stmt
		}
		if _, ok := inner.(*ast.ExplainContact); ok {
			inner = &ast.Count{}
		}
		return &ast.Explain{Mode: ast.ExplainMode(g.IntN(4)), Stmt: inner}
	case 2:
		x := &ast.ExplainContact{ID: g.key(), Where: g.cond(), AsOf: g.maybe()}
		if g.one(2) {
			x.Where = g.inSegment(2)
		}
		return x
	}
	return &ast.Count{Where: g.maybe(), AsOf: g.maybe()}
}

func (g *generator) query() *ast.Select {
	g.note(&ast.Select{})
	s := &ast.Select{From: g.ident(), Where: g.maybe(), AsOf: g.maybe()}
	s.Items = several(g, 1, 3, func() ast.Item {
		if g.one(5) {
			return ast.Item{Star: true}
		}
		i := ast.Item{X: g.cond()}
		if g.one(2) {
			i.Alias = g.identPtr()
		}
		return i
	})
	if g.one(2) {
		s.Group = several(g, 1, 3, g.groupTerm)
	}
	if g.one(3) {
		s.Having = g.cond()
	}
	if g.one(2) {
		s.Order = several(g, 1, 2, func() ast.OrderItem { return ast.OrderItem{X: g.cond(), Desc: g.one(2)} })
	}
	if g.one(3) {
		s.Limit = &ast.Literal{Kind: ast.LitInt, Text: "10"}
	}
	if g.one(4) {
		nested := g.nested(2)
		nested.AsOf = s.AsOf
		return nested
	}
	return s
}

// nested makes a SELECT with others in it, to a depth. Its own conditions are simple.
func (g *generator) nested(depth int) *ast.Select {
	s := &ast.Select{}
	if depth > 0 && g.one(4) {
		s.With = several(g, 1, 2, func() ast.NamedSelect {
			return ast.NamedSelect{Name: g.ident(), Columns: several(g, 0, 2, g.ident), Query: g.nested(depth - 1)}
		})
	}
	if g.one(4) {
		s.Limit = &ast.Literal{Kind: ast.LitInt, Text: "10"}
	}
	if depth > 0 && g.one(3) {
		s.Compound = &ast.Compound{Op: ast.SetOp(g.IntN(3)), All: g.one(2), Left: g.nested(depth - 1), Right: g.nested(depth - 1)}
		return s
	}
	s.Items = []ast.Item{choose(g, ast.Item{Star: true}, ast.Item{Star: true, Of: &ast.Ident{Name: "t"}}, ast.Item{X: g.subquery(depth)})}
	s.SetInput(g.fromTable(depth))
	if g.one(2) {
		s.Where = g.subquery(depth)
	}
	return s
}

func (g *generator) subquery(depth int) ast.Expr {
	name := &ast.Name{Parts: []ast.Ident{{Name: "a"}}}
	if depth == 0 {
		return name
	}
	q := g.nested(depth - 1)
	return g.noted(choose[ast.Expr](g, &ast.Subquery{Query: q}, &ast.Exists{Query: q}, &ast.InSubquery{X: name, Query: q, Not: g.one(2)}))
}

func (g *generator) fromTable(depth int) *ast.Source {
	s := &ast.Source{Table: g.identPtr()}
	switch {
	case depth > 0 && g.one(3):
		join := &ast.Join{Kind: ast.JoinKind(g.IntN(5)), Left: g.fromTable(depth - 1), Right: g.fromTable(depth - 1)}
		switch {
		case join.Kind == ast.JoinCross:
		case g.one(3):
			join.Natural = true
		case g.one(2):
			join.Using = several(g, 1, 2, g.ident)
		default:
			join.On = g.subquery(depth - 1)
		}
		return &ast.Source{Join: join}
	case depth > 0 && g.one(2):
		s = &ast.Source{Query: g.nested(depth - 1)}
	case g.one(3):
		s.Schema = &ast.Ident{Name: "public"}
	}
	if g.one(2) {
		s.Alias = g.identPtr()
		s.Columns = several(g, 0, 2, g.ident)
	}
	return s
}

func (g *generator) groupTerm() ast.Expr {
	switch g.IntN(4) {
	case 0:
		return g.noted(&ast.GroupSets{Waterfall: g.identPtr()})
	case 1:
		return g.noted(&ast.GroupSets{Segments: several(g, 1, 3, g.segmentName)})
	}
	return g.cond()
}

func (g *generator) segments() ast.Stmt {
	switch g.IntN(5) {
	case 0:
		s := &ast.CreateSegment{Name: g.ident(), Replace: g.one(2), Kind: ast.SegmentKind(g.IntN(3)), Where: g.cond()}
		s.Options = g.fileOptions(ast.SegmentOptions)
		if s.Kind == ast.SegmentLive && g.one(2) {
			s.Refresh = g.duration()
		}
		return s
	case 1:
		s := &ast.CreateSegment{Name: g.ident(), Kind: ast.SegmentStatic}
		if g.one(2) {
			s.IDs, s.Options = several(g, 1, 2, g.key), g.fileOptions(ast.SegmentOptions)
			return s
		}
		s.File, s.Options, s.SkipBad = g.text(), g.fileOptions(ast.FileOptions), g.one(2)
		if s.Map = g.assigns(0); len(s.Map) > 1 {
			s.Map = s.Map[:1]
		}
		if s.SkipBad && g.one(2) {
			s.RejectsTo = g.text()
		}
		return s
	case 2:
		return &ast.AlterSegment{Name: g.ident(), Add: g.one(2), IDs: several(g, 1, 2, g.key), Options: g.fileOptions(ast.DefinitionOptions)}
	case 3:
		s := &ast.CreateWaterfall{Name: g.ident(), Replace: g.one(2), Options: g.fileOptions(ast.SegmentOptions)}
		s.Parts = several(g, 1, 3, func() ast.WaterfallPart { return ast.WaterfallPart{Name: g.ident(), Where: g.cond()} })
		if g.one(2) {
			s.Parts = append(s.Parts, ast.WaterfallPart{Name: g.ident()})
		}
		return s
	}
	if g.one(2) {
		return g.funnelOrAffinity()
	}
	if g.one(2) {
		return &ast.Overlap{Names: several(g, 1, 4, g.segmentName), AsOf: g.maybe()}
	}
	w := &ast.Watch{Segment: g.segmentName(), Start: g.one(3)}
	if !w.Start && g.one(2) {
		w.From = g.text()
	}
	switch g.IntN(4) {
	case 0:
		w.Others = several(g, 1, 2, g.segmentName)
	case 1:
		w.Segment, w.All = ast.SegmentName{}, true
	case 2:
		w.Segment, w.Tables = ast.SegmentName{}, several(g, 1, 3, g.ident)
		return w
	}
	if g.one(2) {
		w.Fields = several(g, 1, 3, func() ast.Name { return *g.name() })
	}
	return w
}

func (g *generator) fields(min int) []ast.Field {
	return several(g, min, 3, func() ast.Field { return ast.Field{Name: g.ident(), Type: g.typeName()} })
}

func (g *generator) definition() ast.Stmt {
	switch g.IntN(8) {
	case 0:
		s := &ast.CreateEvent{Name: g.ident(), Fields: g.fields(0)}
		if g.one(2) {
			s.ID, s.Keep = g.identPtr(), g.duration()
		}
		return s
	case 1:
		if g.one(2) {
			return &ast.CreateValue{Name: g.ident(), Replace: g.one(2), X: g.cond(), Options: g.fileOptions(ast.DefinitionOptions)}
		}
		return &ast.CreateAttribute{Name: g.ident(), Type: g.typeName(), Personal: g.one(2)}
	case 2:
		s := &ast.AlterEvent{Object: g.one(2), Name: g.ident()}
		if s.Add = g.fields(1); g.one(2) {
			s.Add, s.Drop = nil, g.identPtr()
		}
		return s
	case 3:
		return &ast.Drop{Kind: ast.ObjectKind(g.IntN(8)), Name: g.ident()}
	case 4:
		return &ast.Rename{Kind: ast.ObjectKind(g.IntN(8)), Name: g.ident(), To: g.ident()}
	case 5:
		return &ast.CreateObject{Name: g.ident(), Fields: g.fields(0)}
	case 6:
		return &ast.CreateLookup{Name: g.ident(), Fields: g.fields(0), Key: g.ident()}
	}
	if g.one(2) {
		return &ast.Use{Base: g.ident()}
	}
	if g.one(2) {
		return &ast.AlterBase{Name: g.ident(), Options: []ast.Option{{Key: g.ident(), Value: choose(g, "true", "false", "no way")}}}
	}
	return &ast.CreateBase{Name: g.ident(), Options: []ast.Option{{Key: g.ident(), Value: choose(g, "open", "4", "Europe/Paris")}}}
}

func (g *generator) assigns(min int) []ast.Assign {
	return several(g, min, 2, func() ast.Assign { return ast.Assign{Name: *g.name(), X: g.cond()} })
}

func (g *generator) change() ast.Stmt {
	switch g.IntN(7) {
	case 0:
		if g.one(2) {
			rows := several(g, 1, 2, func() ast.ValuesRow { return ast.ValuesRow{Values: g.exprs(1, 1)} })
			onConflict := choose(g, nil, &ast.OnConflict{Key: several(g, 0, 2, g.ident), Set: g.assigns(0)})
			if onConflict != nil && len(onConflict.Set) > 0 && g.one(2) {
				onConflict.Where = g.cond()
			}
			return &ast.Insert{Table: g.ident(), Columns: several(g, 1, 3, g.ident), Rows: rows, OnConflict: onConflict, Returning: g.returning()}
		}
		return &ast.Upsert{ID: g.key(), Set: g.assigns(0)}
	case 1:
		if g.one(2) {
			column := &ast.LookupValue{Lookup: g.ident(), Key: g.cond(), Column: g.name().Parts}
			g.note(column)
			props := append(g.assigns(0), ast.Assign{Name: *g.name(), X: column})
			return &ast.TrackContacts{Event: g.ident(), Where: g.cond(), EventID: g.key(), Props: props, Again: g.one(2)}
		}
		s := &ast.Track{Event: g.ident(), Contact: g.key(), Time: g.text(), Props: g.assigns(0)}
		if g.one(2) {
			s.EventID = g.key()
		}
		return s
	case 2:
		if g.one(2) {
			return &ast.MergeContact{From: g.key(), Into: g.key()}
		}
		return choose[ast.Stmt](g, &ast.DeleteContact{ID: g.key(), Now: g.one(2)}, &ast.DeleteContact{ID: g.key(), Now: true, Suppress: &ast.SuppressList{Attributes: []ast.Ident{g.ident(), g.ident()}}},
			&ast.Unsuppress{Values: []ast.Assign{{Name: ast.Name{Parts: []ast.Ident{g.ident()}}, X: g.key()}}})
	case 3:
		s := &ast.CopyFrom{Target: g.ident(), File: g.text(), Star: g.one(2), Map: g.assigns(0), Options: g.fileOptions(ast.FileOptions), SkipBad: g.one(2), Again: g.one(2)}
		if s.SkipBad && g.one(2) {
			s.RejectsTo = g.text()
		}
		if g.one(2) {
			s.MoreFiles = several(g, 1, 3, g.text)
		}
		if g.one(2) {
			s.Where = g.cond()
		}
		if len(s.Map) > 0 && g.one(2) {
			s.By, s.Map[g.IntN(len(s.Map))].Name = g.name(), ast.Name{Parts: []ast.Ident{{Name: s.ContactField()}}}
		}
		return s
	case 4:
		return &ast.CopyTo{Query: g.query(), File: g.text(), Options: g.fileOptions(ast.ExportOptions)}
	case 5:
		table := g.ident()
		table.Name = "contacts"
		return &ast.Update{Table: table, Set: g.assigns(1), From: g.joinedTo(), Where: g.cond(), Returning: g.returning()}
	}
	from := g.ident()
	if from.Name == "contacts" {
		from.Name = "purchase"
	}
	if g.one(4) {
		from.Name = "channel_choices"
		return &ast.DeleteEvents{From: from, Where: g.cond(), DryRun: true, Silent: g.one(2)}
	}
	return &ast.DeleteEvents{From: from, Using: g.joinedTo(), Where: g.cond(), Returning: g.returning()}
}

func (g *generator) joinedTo() *ast.Source { return choose(g, nil, &ast.Source{Table: new(g.ident())}) }

func (g *generator) returning() *ast.Returning {
	return choose(g, nil, &ast.Returning{Items: []ast.Item{{X: g.name()}, {Star: true}}})
}

func (g *generator) fileOptions(known []string) (out []ast.Option) {
	for _, name := range known {
		if g.one(5) {
			o := ast.Option{Key: ast.Ident{Name: name}, Value: []string{"", "x", "12", "DD.MM.YYYY", "it's", "true", "NULL"}[g.IntN(7)]}
			if ast.ListsProperties(name) {
				o = ast.KeyOption([]string{"no", "it's"}[:g.IntN(3)]...)
				o.Key.Name = name
			}
			if name == ast.OptionReplaceSince && g.one(2) {
				o = ast.Option{Key: o.Key, X: &ast.Call{Fn: ast.Ident{Name: "today"}}}
			}
			if ast.IsSwitch(name) {
				o.Value = []string{"true", "false", "x y"}[g.IntN(3)]
			}
			if name == ast.OptionLabels {
				o = ast.Option{Key: o.Key, List: &ast.OptionList{Values: several(g, 0, 3, g.key)}}
			} else if ast.TakesParameter(name) && g.one(2) {
				o = ast.Option{Key: o.Key, Param: &ast.Param{Name: "p"}}
			}
			out = append(out, o)
		}
	}
	return out
}

func (g *generator) described() ast.Stmt {
	some := func(known []string) (options []ast.Option) {
		for len(options) == 0 {
			options = g.fileOptions(known)
		}
		return options
	}
	segment := choose(g, ast.KindSegment, ast.KindWaterfall)
	event := choose(g, ast.KindEvent, ast.KindObject)
	return choose[ast.Stmt](g,
		&ast.AlterOptions{Kind: segment, Name: g.ident(), Options: some(ast.DescriptionOptions)},
		&ast.AlterOptions{Kind: ast.KindAttribute, Name: g.ident(), Options: some(ast.AttributeOptions)},
		&ast.AlterOptions{Kind: event, Name: g.ident(), Options: some(ast.EventOptions)},
		&ast.AlterOptions{Kind: event, Name: g.ident(), Property: g.identPtr(), Options: some(ast.AttributeOptions)},
		&ast.CreateLookup{Name: g.ident(), Fields: g.fields(0), Key: g.ident(), Options: some(ast.LookupOptions)},
		&ast.CreateAttribute{Name: g.ident(), Type: g.typeName(), Options: some(ast.AttributeOptions)},
		&ast.CreateEvent{Name: g.ident(), Options: some(ast.EventOptions)},
		&ast.CreateObject{Name: g.ident(), Options: some(ast.EventOptions)},
		&ast.CreateBase{Name: g.ident(), Options: []ast.Option{{Key: g.ident(), Param: &ast.Param{Name: "p"}}}},
		&ast.ShowVersions{Kind: segment, Name: g.ident()},
		&ast.DropVersions{Kind: segment, Name: g.ident()},
		&ast.Drop{Kind: ast.ObjectKind(g.IntN(8)), Name: g.ident(), IfExists: true},
		&ast.DropPrincipal{Kind: ast.PrincipalKind(g.IntN(2)), Name: g.ident(), IfExists: g.one(2)},
		&ast.ControlTrigger{Action: ast.DropTrigger, Name: g.ident(), IfExists: true},
		&ast.ControlSource{Action: ast.DropSource, Name: g.ident(), IfExists: true})
}

func (g *generator) listValue() ast.Expr {
	if g.one(2) {
		return g.key()
	}
	if g.one(2) {
		return g.noted(&ast.Unary{Op: ast.OpNeg, X: g.number()})
	}
	return g.number()
}

func (g *generator) table() ast.Stmt {
	switch g.IntN(6) {
	case 0:
		s := &ast.CreateList{Name: g.ident(), Replace: g.one(2)}
		if s.File = g.text(); g.one(2) {
			s.File, s.Values, s.Options = nil, several(g, 0, 3, g.listValue), g.fileOptions(ast.DefinitionOptions)
			return s
		}
		s.Options, s.SkipBad = g.fileOptions(ast.FileOptions), g.one(2)
		if s.Map = g.assigns(0); len(s.Map) > 1 {
			s.Map = s.Map[:1]
		}
		return s
	case 1:
		return &ast.AlterList{Name: g.ident(), Add: g.one(2), Values: several(g, 1, 3, g.listValue)}
	case 2:
		return &ast.UpsertObject{Object: g.ident(), ID: g.key(), Contact: g.key(), Set: g.assigns(0)}
	case 3:
		return &ast.DeleteObject{Object: g.ident(), ID: g.key(), Contact: g.key()}
	case 4:
		return &ast.UpsertLookup{Lookup: g.ident(), Key: g.key(), Set: g.assigns(0)}
	}
	return &ast.DeleteLookup{Lookup: g.ident(), Key: g.key()}
}

func (g *generator) explored() ast.Stmt {
	switch g.IntN(6) {
	case 0:
		return &ast.Show{Kind: ast.ShowKind(g.IntN(int(ast.ShowUsage) + 1))}
	case 1:
		return &ast.Describe{Kind: ast.DescribeKind(g.IntN(9)), Name: *g.name()}
	case 2:
		if g.one(2) {
			return &ast.ShowSegmentsOf{IDs: several(g, 1, 2, g.key), Refresh: g.duration()}
		}
		return &ast.ShowSegmentsOf{ID: g.key()}
	case 3:
		return &ast.Kill{Query: &ast.Literal{Kind: ast.LitInt, Text: "17"}}
	case 4:
		return &ast.ShowHistory{Segment: g.ident(), Limit: []*ast.Literal{nil, {Kind: ast.LitInt, Text: "7"}}[g.IntN(2)]}
	}
	s := &ast.ShowContact{ID: g.key()}
	if g.one(2) {
		s.Limit = &ast.Literal{Kind: ast.LitInt, Text: "3"}
	}
	return s
}

func (g *generator) channel() ast.Stmt {
	options := choose(g, nil, &ast.OptionValues{Guards: &ast.Guards{Hours: g.text()}}, &ast.OptionValues{ConsentScope: &ast.Literal{Kind: ast.LitText, Text: "contact"}})
	consent := cmp.Or[ast.Expr](g.maybe(), g.name())
	whom := choose(g, &ast.Subscription{Contact: g.key(), Reason: g.key()}, &ast.Subscription{Addresses: several(g, 1, 3, g.key), Time: g.key(), MoreTimes: choose(g, nil, several(g, 1, 2, g.key))},
		&ast.Subscription{Where: consent}, &ast.Subscription{RefusalsOf: new(g.ident())}, &ast.Subscription{File: g.text(), SkipBad: true, RejectsTo: choose(g, nil, g.text())})
	whom.Subscribe = g.one(2)
	if whom.Subscribe || g.one(2) {
		whom.Channel = g.ident()
	}
	return choose[ast.Stmt](g, whom, &ast.DropChannel{Name: g.ident(), IfExists: g.one(2)},
		&ast.ShowChannels{Contact: choose(g, nil, g.key())}, &ast.ShowRefusals{Channel: g.ident()},
		&ast.CreateChannel{Name: g.ident(), Replace: g.one(2), Address: *g.name(), Consent: consent, URL: choose(g, nil, g.key()), Options: options, DryRun: g.one(2)},
		&ast.AlterChannel{Name: g.ident(), Address: choose(g, nil, g.name()), Consent: g.maybe(), URL: g.key(), Produce: g.one(2), Set: options, Silent: g.one(2)})
}

func (g *generator) trigger() ast.Stmt {
	switch g.IntN(9) {
	case 6, 7, 8:
		return g.channel()
	case 0:
		return choose[ast.Stmt](g, &ast.ShowParked{Trigger: g.ident()}, &ast.ShowHeld{Trigger: g.ident()}, &ast.ShowHeld{Contact: g.key()})
	case 1:
		return &ast.ControlTrigger{Action: ast.TriggerAction(g.IntN(5)), Name: g.ident()}
	case 2:
		return choose(g, &ast.ControlTrigger{Action: ast.ResumeTrigger, Name: g.ident(), Start: true}, &ast.ControlTrigger{Action: ast.ResumeTrigger, Name: g.ident(), Now: true},
			&ast.ControlTrigger{Action: ast.RotateSecret, Name: g.ident(), Secret: g.key(), Overlap: g.duration()})
	case 3:
		return choose(g, &ast.ControlTrigger{Action: ast.ResumeTrigger, Name: g.ident(), From: g.key()},
			&ast.ControlTrigger{Action: ast.ResumeTrigger, Name: g.ident(), SkipBefore: g.key()})
	}
	s := &ast.CreateTrigger{Name: g.ident(), Replace: g.one(2), Segment: g.ident(), Direction: ast.Direction(g.IntN(3)), URL: g.key()}
	if g.one(3) {
		s.Segment, s.Direction = ast.Ident{}, ast.BothDirections
		s.Event = choose(g, &ast.TriggerEvent{Name: g.ident(), Where: g.maybe()}, &ast.TriggerEvent{Name: g.ident(), As: g.identPtr(), After: g.duration(), Where: g.maybe()})
	}
	if s.Produce = g.one(2); s.Produce {
		s.Settings = []ast.Setting{{Name: ast.Ident{Name: "password"}, Values: []ast.Expr{g.key()}}}
	}
	if g.one(2) {
		s.Fields, s.Retry = several(g, 1, 3, func() ast.Name { return *g.name() }), g.duration()
	}
	if g.one(2) {
		s.Batch, s.Secret = &ast.Literal{Kind: ast.LitInt, Text: "5"}, g.key()
		s.Headers = several(g, 1, 2, func() ast.Header { return ast.Header{Name: g.text(), Value: g.key()} })
	}
	if g.one(2) {
		channel, quota := g.ident(), &ast.Quota{Count: &ast.Literal{Kind: ast.LitInt, Text: "3"}, Per: g.duration()}
		s.Guards = choose(g, &ast.Guards{After: g.duration(), Expires: g.duration(), Hours: g.text(), Zone: g.name(), Rate: quota, Brake: quota},
			&ast.Guards{Causes: several(g, 1, 3, g.ident), Once: &ast.Literal{Kind: ast.LitBool, Text: "TRUE"}, Every: g.duration(), Cap: quota, Channel: &channel},
			&ast.Guards{Cap: quota, CapOf: &channel, Record: g.identPtr()},
			&ast.Guards{Cap: &ast.Quota{Attribute: g.name(), Count: choose(g, nil, quota.Count), Per: g.duration()}})
	}
	if g.one(2) {
		s.Request = []ast.Setting{{Name: ast.Ident{Name: choose(g, ast.RequestOptions...)}, Values: []ast.Expr{g.text()}}}
	}
	if g.one(3) {
		s.Steps = several(g, 1, 3, func() ast.FlowStep {
			return ast.FlowStep{After: g.duration(), Where: g.maybe(), Channel: choose(g, nil, new(g.ident()))}
		})
		s.IfVersion = g.key()
	}
	s.DryRun = g.one(3)
	test := &ast.TestTrigger{Name: s.Name, Direction: s.Direction, Contact: choose(g, nil, g.key()), DryRun: s.DryRun}
	test.Settings = choose(g, nil, []ast.Setting{{Name: ast.Ident{Name: "address"}, Values: []ast.Expr{&ast.Literal{Kind: ast.LitText, Text: "me"}}}})
	return choose[ast.Stmt](g, s, s, g.alterationBy(s), test)
}

// alterationBy returns an ALTER TRIGGER with the URL and the options of another statement.
func (g *generator) alterationBy(s *ast.CreateTrigger) *ast.AlterTrigger {
	alter := &ast.AlterTrigger{Name: s.Name, Steps: s.Steps, URL: s.URL, Produce: s.Produce, DryRun: s.DryRun}
	alter.On = choose(g, nil, &ast.TriggerSource{Segment: s.Segment, Direction: s.Direction, Event: s.Event})
	if slices.ContainsFunc(ast.TriggerOptions, s.HasOption) {
		alter.Set = s.Options()
		alter.Add = choose(g, nil, alter.Set)
	}
	if g.one(2) {
		alter.Unset = []ast.UnsetOption{
			{Option: ast.Ident{Name: choose(g, ast.TriggerOptions...)}},
			{Option: ast.Ident{Name: choose(g, "fields", "headers")}, Names: several(g, 1, 2, g.ident)},
		}
	}
	return alter
}

func (g *generator) source() ast.Stmt {
	if g.one(2) {
		return choose[ast.Stmt](g, &ast.ShowSourceParked{Source: g.ident()}, &ast.ControlSource{Action: ast.SourceAction(g.IntN(6)), Name: g.ident()},
			&ast.ControlSource{Action: ast.ResumeSource, Name: g.ident(), Start: true}, &ast.ControlSource{Action: ast.RotateKey, Name: g.ident(), Overlap: g.duration()},
			&ast.DeleteContacts{Where: g.cond()},
			&ast.DeleteContacts{Where: g.cond(), Now: true, Suppress: &ast.SuppressList{Attributes: []ast.Ident{g.ident()}}},
			&ast.DeleteContact{ID: g.key(), More: &ast.IDList{IDs: []ast.Expr{g.key()}}}, &ast.Drop{Kind: ast.KindBase, Name: g.ident(), Now: true},
			&ast.AlterEvent{Name: g.ident(), Keep: g.duration(), Options: g.fileOptions(ast.DefinitionOptions)},
			&ast.AlterEvent{Name: g.ident(), ID: g.identPtr()},
			&ast.AlterLookup{Name: g.ident(), Add: g.fields(1)},
			&ast.Rename{Kind: ast.KindEvent, Name: g.ident(), Column: g.identPtr(), To: g.ident()},
			&ast.Rename{Kind: ast.KindLookup, Name: g.ident(), Column: g.identPtr(), To: g.ident()},
			&ast.AlterEvent{Name: g.ident(), DropID: g.identPtr()})
	}
	s := &ast.CreateSource{Name: g.ident(), Replace: g.one(2), Kind: ast.SourceKind(g.IntN(3))}
	if s.Kind != ast.SourceTracking {
		s.Into, s.Star = g.identPtr(), g.one(2)
		s.Where = g.maybe()
	}
	if s.Kind == ast.SourceKafka {
		s.URL = g.key()
	}
	if g.one(2) {
		s.Settings = []ast.Setting{
			{Name: ast.Ident{Name: "origins"}, Values: several(g, 1, 3, g.key), List: true}, {Name: ast.Ident{Name: "anonymous"}, Values: []ast.Expr{g.duration()}},
		}
	}
	return s
}

func (g *generator) funnelOrAffinity() ast.Stmt {
	if g.one(2) {
		steps := &ast.Sequence{Steps: []ast.Step{{Sel: g.selector(2)}, {Sel: g.selector(2), Next: g.one(2)}}}
		return &ast.Funnel{Sequence: steps, Among: g.maybe(), Group: several(g, 0, 2, g.groupTerm), AsOf: g.maybe(), First: g.one(2)}
	}
	s := &ast.Affinity{Sel: g.selector(2), Item: *g.name(), Among: g.maybe(), AsOf: g.maybe()}
	if g.one(2) {
		s.Per, s.Limit = g.name(), &ast.Literal{Kind: ast.LitInt, Text: "5"}
	}
	if g.one(2) {
		return &ast.CreateLookup{Name: g.ident(), Key: g.ident(), Replace: g.one(2), Affinity: s}
	}
	return s
}

func (g *generator) campaign() ast.Stmt {
	options := func(min int, known ...string) []ast.CampaignOption {
		return several(g, min, 3, func() ast.CampaignOption {
			o := ast.CampaignOption{Name: ast.Ident{Name: choose(g, known...)}}
			switch o.Name.Name {
			case "fields":
				o.Items = []ast.Item{{X: g.name(), Alias: g.identPtr()}}
			case "split":
				o.Shares = g.assigns(1)
			default:
				o.X = g.maybe()
				if o.X == nil && !ast.IsSwitch(o.Name.Name) {
					o.X = g.name()
				}
			}
			return o
		})
	}
	return choose[ast.Stmt](g,
		&ast.CreateCampaign{Name: g.ident(), Replace: g.one(2), Audience: g.cond(), Options: options(0, ast.CampaignOptions...)},
		&ast.AlterCampaign{Name: g.ident(), Audience: g.maybe(), Unset: []ast.Ident{{Name: "at"}}, Set: options(0, ast.CampaignOptions...)},
		&ast.AlterCampaign{Name: g.ident(), Audience: g.maybe(), Set: options(0, ast.CampaignOptions...), Options: options(0, ast.OptionIfVersion)},
		&ast.SendCampaign{Name: g.ident(), Options: options(0, ast.SendOptions...)},
		&ast.ControlCampaign{Name: g.ident(), Action: ast.CampaignAction(g.IntN(len(ast.CampaignVerbs)))},
		&ast.ShowCampaigns{Name: choose(g, nil, g.identPtr())},
		&ast.ShowEventRoles{},
		&ast.Report{Campaign: g.identPtr(), By: ast.ReportSplit(g.IntN(len(ast.ReportSplits))), Options: options(0, ast.ReportOptions...)},
		&ast.Report{Trigger: g.identPtr(), Segments: several(g, 0, 3, g.segmentName)},
		&ast.Report{Waterfall: g.identPtr()},
		&ast.ReportLift{Options: options(1, ast.LiftOptions...)},
	)
}
