package trigger

import (
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/trigger/requestform"
)

// route is a way to one receiver. A trigger has its own, and a flow one more for each channel that its steps name.
type route struct {
	trigger  *catalog.Trigger  // has the receiver; see catalog.Catalog.TriggerOnStepChannel
	form     *requestform.Form // nil if its requests have the usual form
	producer Producer          // nil if it posts, and for a test
}

// findRoutes sets the sender's form and routes.
func (s *sender) findRoutes() (err error) {
	if len(s.trigger.Request) > 0 {
		s.form, err = requestform.Parse(s.trigger.Request)
		if err != nil {
			return err
		}
	}
	s.routes = map[string]*route{"": {trigger: s.trigger, form: s.form}}
	for _, channel := range s.trigger.Rules().ChannelsOfSteps() {
		t, err := s.catalog.TriggerOnStepChannel(s.trigger, channel)
		if err != nil {
			return err
		}
		s.routes[channel] = &route{trigger: t}
	}
	return nil
}

// openProducers gives one to each route that leads to a topic. The caller must call closeProducers, even after an error.
func (s *sender) openProducers() error {
	for _, r := range s.routes {
		if !r.trigger.Produces() {
			continue
		}
		producer, err := s.host.Producer(r.trigger)
		if err != nil {
			return err
		}
		r.producer = producer
	}
	return nil
}

func (s *sender) closeProducers() {
	for _, r := range s.routes {
		if r.producer != nil {
			r.producer.Close()
		}
	}
}

// routeOf returns the route of a transition.
func (s *sender) routeOf(tr *catalog.Transition) *route {
	if len(s.routes) == 1 {
		return s.routes[""]
	}
	return s.routes[s.trigger.Guards.ChannelOfStep(tr.Step)]
}

// isOfStepChannel says whether a transition goes to another receiver than the trigger's own.
func (s *sender) isOfStepChannel(tr *catalog.Transition) bool { return s.routeOf(tr) != s.routes[""] }

// firstRequest divides transitions into those of the first request and the rest. No transition passes an earlier one of its contact. In a
// request with a template a contact stands once at most, since another system may apply its entries in any order.
func (s *sender) firstRequest(part []catalog.Transition) (first, rest []catalog.Transition) {
	if s.form == nil && len(s.routes) == 1 {
		return part, nil
	}
	way := s.routeOf(&part[0])
	var template *requestform.Template
	if way.form != nil {
		template = way.form.For(part[0].Entered)
		if template.Single() {
			return part[:1], part[1:]
		}
	}
	mustWait := map[string]bool{}
	for _, tr := range part {
		fits := s.routeOf(&tr) == way && (template == nil || way.form.For(tr.Entered) == template)
		if fits && !mustWait[tr.Contact] {
			first = append(first, tr)
			mustWait[tr.Contact] = template != nil
		} else {
			rest = append(rest, tr)
			mustWait[tr.Contact] = true
		}
	}
	return first, rest
}
