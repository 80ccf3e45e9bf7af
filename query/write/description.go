package write

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// This file binds the options that describe a definition: descriptions, labels, display names, and whether a type is inferred.

// AlterOptions returns the schema after ALTER … WITH (options).
func AlterOptions(s *ast.AlterOptions, sch *schema.Schema, opt bind.Options) (*schema.Schema, error) {
	if err := bind.CheckParameters(s, opt.Params); err != nil {
		return nil, err
	}
	out := edit(sch)
	switch s.Kind {
	case ast.KindSegment, ast.KindWaterfall:
		seg, err := SegmentOfKind(s.Name, s.Kind, "ALTER", out)
		if err != nil {
			return nil, err
		}
		return edited(out, describeSegment(seg, nil, s.Options, opt))
	case ast.KindLookup:
		return edited(out, describeColumn(s, out))
	case ast.KindAttribute:
		if slices.Contains(reservedAttributes, s.Name.Name) {
			return nil, diag.New(diag.Invalid, s.Name.At, "%s takes no options: every contact has it", s.Name.Name)
		}
		if v, computed := out.Value(s.Name.Name); computed {
			return edited(out, describeValue(v, s.Options))
		}
		i := attributeAt(out, s.Name.Name)
		if i < 0 {
			return nil, noAttribute(s.Name, sch)
		}
		if err := describeAttribute(&out.Attrs[i], s.Options); err != nil {
			return nil, err
		}
		return withHistory(out, s.Name, s.Options, opt)
	}
	object := s.Kind == ast.KindObject
	ev, ok := out.Event(s.Name.Name)
	if !ok {
		return nil, noType(s.Name, object, sch)
	}
	if err := kindOf(s.Name, ev, object, "ALTER"); err != nil {
		return nil, err
	}
	if ev.IsHistory() && slices.ContainsFunc(s.Options, func(o ast.Option) bool { return declaresMeaning(o) || o.Key.Name == ast.OptionInferred }) {
		return nil, diag.New(diag.Invalid, s.Name.At, "the events of a history are passive, have no role, and have the type of their attribute").WithHint("leave the option out")
	}
	if s.Property == nil {
		return edited(out, describeEvent(ev, s.Options))
	}
	return edited(out, describeProperty(ev, *s.Property, s.Options))
}

// describeSegment gives a segment the description and the labels of the one that it replaces, which may be nil, and then those of
// the options.
func describeSegment(seg, replaced *schema.Segment, options []ast.Option, opt bind.Options) (err error) {
	if replaced != nil {
		seg.Description = replaced.Description
		seg.Labels = replaced.Labels
	}
	for _, o := range options {
		switch o.Key.Name {
		case ast.OptionDescription:
			seg.Description = o.Value
			err = checkDescription(o)
		case ast.OptionLabels:
			seg.Labels, err = labelsOf(o, opt)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func checkDescription(o ast.Option) error {
	if len(o.Value) > schema.MaxDescriptionBytes {
		return diag.New(diag.Limit, o.At, "a description has at most %d bytes, not %d", schema.MaxDescriptionBytes, len(o.Value)).
			WithHint("keep the long text elsewhere, and a link to it here")
	}
	withoutLayout := strings.NewReplacer("\n", "", "\r", "", "\t", "").Replace(o.Value)
	if !utf8.ValidString(o.Value) || hasControl(withoutLayout) {
		return diag.New(diag.Invalid, o.At, "a description is UTF-8, and has no control characters but line breaks and tabs").WithHint("take them out")
	}
	return nil
}

// labelsOf returns the labels of the option, sorted and each once.
func labelsOf(o ast.Option, opt bind.Options) ([]string, error) {
	if o.List == nil || len(o.List.Values) == 0 {
		return nil, nil
	}
	labels, err := bindTexts(o.List.Values, opt, (*binder).listValue)
	if err != nil || len(labels) == 0 {
		return nil, err
	}
	slices.Sort(labels)
	labels = slices.Compact(labels)
	if len(labels) > schema.MaxLabels {
		return nil, diag.New(diag.Limit, o.At, "a segment has at most %d labels, not %d", schema.MaxLabels, len(labels)).WithHint("leave some out")
	}
	if labels[0] == "" {
		return nil, diag.New(diag.Invalid, o.At, "a label may not be empty").WithHint("write labels = () for none")
	}
	for _, label := range labels {
		if err := checkShortText(o.At, "a label", label); err != nil {
			return nil, err
		}
	}
	return labels, nil
}

// checkShortText checks a text that people are shown in one line.
func checkShortText(at diag.Span, what, text string) error {
	if len(text) > schema.MaxNameBytes {
		return diag.New(diag.Limit, at, "%s has at most %d bytes, not %d", what, schema.MaxNameBytes, len(text)).WithHint("shorten it")
	}
	if !utf8.ValidString(text) || hasControl(text) {
		return diag.New(diag.Invalid, at, "%s is one line of UTF-8 without control characters", what).WithHint("take them out")
	}
	return nil
}

func describeEvent(ev *schema.EventType, options []ast.Option) error {
	if err := rememberCopyDefaults(ev, options); err != nil {
		return err
	}
	if err := declareConstants(ev, options); err != nil {
		return err
	}
	if err := declareMeaning(ev, options); err != nil {
		return err
	}
	others := slices.DeleteFunc(slices.Clone(options), func(o ast.Option) bool { return DeclaresRows(o) || declaresConstants(o) || declaresMeaning(o) })
	return setFieldOptions(&ev.DisplayName, new(bool), "", others)
}

func describeValue(v *schema.Segment, options []ast.Option) error {
	return setFieldOptions(&v.DisplayName, new(bool), "a named value has the type of its expression", slices.DeleteFunc(slices.Clone(options), IsEffect))
}

func describeAttribute(a *schema.Attribute, options []ast.Option) error {
	fixedBecause := ""
	switch {
	case a.Personal:
		fixedBecause = "any write could then change the type of a PERSONAL attribute"
	case a.Type.Kind == schema.KindKey:
		fixedBecause = keysDoNotWiden
	}
	return setFieldOptions(&a.DisplayName, &a.Inferred, fixedBecause, slices.DeleteFunc(slices.Clone(options), isHistoryOption))
}

const keysDoNotWiden = "a KEY keeps only hashes, which fit no other type"

func describeProperty(ev *schema.EventType, name ast.Ident, options []ast.Option) error {
	if slices.Contains(reservedProps, name.Name) {
		return diag.New(diag.Invalid, name.At, "%s takes no options: every %s has it", name.Name, eventWord(ev))
	}
	i := slices.IndexFunc(ev.Props, func(p schema.Property) bool { return p.Name == name.Name })
	if i < 0 {
		return noField(name.At, ev, name.Name)
	}
	p := &ev.Props[i]
	fixedBecause := ""
	switch {
	case ev.Object && i == 0:
		fixedBecause = "the id of an object is always TEXT"
	case p.Type.Kind == schema.KindKey:
		fixedBecause = keysDoNotWiden
	}
	return setFieldOptions(&p.DisplayName, &p.Inferred, fixedBecause, options)
}

// setFieldOptions reads ast.AttributeOptions. fixedBecause says why the type must not be inferred; it is empty if it may.
func setFieldOptions(displayName *string, inferred *bool, fixedBecause string, options []ast.Option) error {
	for _, o := range options {
		if o.Key.Name == ast.OptionDisplayName {
			if err := checkShortText(o.At, "a display name", o.Value); err != nil {
				return err
			}
			*displayName = o.Value
			continue
		}
		if isHistoryOption(o) {
			return diag.New(diag.Invalid, o.At, "only a stored attribute can have a history").WithHint("leave the option out")
		}
		on, err := strconv.ParseBool(o.Value)
		if err != nil {
			return diag.New(diag.Invalid, o.At, "%s is true or false, not %s", o.Key.Name, phrase.Text(o.Value))
		}
		if on && fixedBecause != "" {
			return diag.New(diag.Invalid, o.At, "this type cannot be inferred: %s", fixedBecause).WithHint("leave the option out")
		}
		*inferred = on
	}
	return nil
}
