package preset

import (
	"cmp"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Only the headers of a request say what its body is about, and when that happened.
const (
	shopifyTopic       = "x-shopify-topic"
	shopifyTriggeredAt = "x-shopify-triggered-at"
)

// The indexes of shopifyTargets.
const (
	shopifyOrders = iota
	shopifyItems
	shopifyRefunds
	shopifyCancellations
	shopifyCustomers
	shopifyCheckouts
)

var (
	shopifyEmail = Consent{Address: KeyEmail, State: "email_consent"}
	shopifySMS   = Consent{Address: "phone", State: "sms_consent"}
)

var shopifyTargets = []Target{
	shopifyOrders: {EntityKey: "order_id", Coverage: TheOnly, Meaning: boughtFor("total"), Fields: slices.Concat(
		fields(textType, "order_id", "order_name", "currency", "coupon", "channel"), fields(moneyType, "total", "subtotal", "discount", "tax"), fields(boolType, "test"),
	)},
	shopifyItems: {Name: "_items", EntityKey: "order_id", Coverage: Exactly, LineKey: "sku", Fields: slices.Concat(
		fields(textType, "order_id", "currency", "product_id", "variant_id", "sku", "title", "vendor"), fields(intType, "quantity"), fields(moneyType, "price"),
		optionalTest,
	)},
	shopifyRefunds: {Name: "_refunds", EntityKey: "order_id", Coverage: SoFar, LineKey: "amount", Fields: slices.Concat(
		fields(textType, "order_id", "currency"), fields(moneyType, "amount"), optionalTest,
	)},
	shopifyCancellations: {Name: "_cancellations", EntityKey: "order_id", Coverage: TheOnly, Fields: slices.Concat(fields(textType, "order_id", "reason"), optionalTest)},
	shopifyCustomers: {Kind: Contacts, Name: "contacts", Fields: append(
		fields(textType, KeyEmail, "first_name", "last_name", "phone", "country", shopifyEmail.State), Field{Name: shopifySMS.State, Type: textType, OnlyListed: true},
	)},
	shopifyCheckouts: {Name: "_checkouts", Optional: true, Fields: slices.Concat(fields(textType, "currency", "title"), fields(moneyType, "total"))},
}

func shopifyHeader(r value, name string) value { return r.at("_record", "headers."+name) }

func shopifyPerson(id value, emails ...value) Person {
	return Person{Customer: id.text(), Contact: id.text(), Email: firstText(emails...)}
}

// shopifyReference is the person of a topic that never has an email address.
func shopifyReference(id string) Person {
	return Person{Customer: id, Contact: id, OmitsEmail: true}
}

// shopifyBuyer prefers the customer's own address to the one that was given for an order.
func shopifyBuyer(r value) Person {
	return shopifyPerson(r.at("customer", "id"), r.at("customer", "email"), r.at("email"))
}

func shopify(t *translation, r value) error {
	triggeredAt := shopifyHeader(r, shopifyTriggeredAt)
	switch shopifyHeader(r, shopifyTopic).text() {
	case "":
		return notOf("Shopify", "header X-Shopify-Topic")
	case "orders/create", "orders/paid", "orders/updated", "orders/cancelled", "orders/fulfilled", "orders/partially_fulfilled":
		return shopifyOrder(t, r)
	case "checkouts/create", "checkouts/update":
		return shopifyCheckout(t, r)
	case "customers/create", "customers/update":
		shopifyCustomer(t, shopifyPerson(r.at("id"), r.at("email")), firstInstant(triggeredAt, r.at("updated_at")), r, keys{
			KeyEmail: r.at("email"), "first_name": r.at("first_name"), "last_name": r.at("last_name"), "phone": r.at("phone"),
			"country": r.at("default_address", "country_code"),
		})
	case "customers_email_marketing_consent/update":
		email := r.at("email_address")
		at := firstInstant(triggeredAt, r.at("email_marketing_consent", "consent_updated_at"))
		shopifyCustomer(t, shopifyPerson(r.at("customer_id"), email), at, r, keys{KeyEmail: email})
	case "customers_marketing_consent/update":
		at := firstInstant(triggeredAt, r.at("sms_marketing_consent", "consent_updated_at"))
		shopifyCustomer(t, shopifyReference(firstText(r.at("customer_id"), r.at("id"))), at, r, keys{"phone": r.at("phone")})
	case "customers/delete":
		shopifyNotice(t, r, NoticeOfDeletion)
	case "customers/redact":
		shopifyNotice(t, r, noticeOfErasure)
	case "customers/data_request":
		shopifyNotice(t, r, noticeOfAccess)
	case "customers/merge":
		return shopifyMerge(t, r)
	}
	return nil
}

func shopifyCustomer(t *translation, who Person, at time.Time, r value, row keys) {
	email, sms := r.at("email_marketing_consent"), r.at("sms_marketing_consent")
	m := t.begin(Message{Person: who, Version: milliseconds(at)})
	row[KeyContact] = who.Contact
	m.Profile = profileOf(&shopifyTargets[shopifyCustomers], row)
	row[shopifyEmail.State] = email.at("state")
	row[shopifySMS.State] = sms.at("state")
	t.add(shopifyCustomers, at, row)
	if email.at("state").text() == Unsubscribed {
		m.Refusal = new(t.encode(shopifyCustomers, at, keys{shopifyEmail.State: Unsubscribed}))
	}
	isAboutConsent := strings.HasSuffix(shopifyHeader(r, shopifyTopic).text(), "_consent/update")
	addShopifyConsent(m, shopifyEmail.State, email, Choice{Address: who.Email}, isAboutConsent)
	addShopifyConsent(m, shopifySMS.State, sms, Choice{Address: r.at("phone").text(), IsPhone: true}, isAboutConsent)
}

// addShopifyConsent adds a consent to the profile, and completes its choice. Every record of a customer repeats the consent, so an opt-in
// counts only with its own time.
func addShopifyConsent(m *Message, name string, consent value, c Choice, isAboutConsent bool) {
	state := consent.at("state")
	if state.raw == absent {
		return
	}
	given := milliseconds(consent.at("consent_updated_at").instant())
	field := ProfileField{Name: name, Value: state.text() + "/" + strconv.FormatInt(given, 10), Consent: &c, GivenAt: given}
	c.Reason = strings.ToLower(state.text())
	c.Time = cmp.Or(given, m.Version)
	switch {
	case c.Reason == Unsubscribed:
		field.Change = Changed // a refusal counts however often it is repeated
		field.IsUndatedOptOut = given == 0 && !isAboutConsent
		m.Choices = append(m.Choices, c)
	case c.Reason == Subscribed && given != 0:
		m.Choices = append(m.Choices, c)
	}
	if c.Reason == Subscribed || IsNeverAsked(c.Reason) {
		field.IsOld = given == 0 && !isAboutConsent
	}
	m.Profile = append(m.Profile, field)
}

// IsNeverAsked says whether the state of a consent is no answer.
func IsNeverAsked(state string) bool {
	return slices.Contains([]string{"", "not_subscribed", "pending"}, strings.ToLower(state))
}

func shopifyNotice(t *translation, r value, notice string) {
	id := value{firstText(r.at("customer", "id"), r.at("id"))}
	who := shopifyPerson(id, r.at("customer", "email"), r.at("email"))
	who.OmitsEmail = who.Email == "" && notice == NoticeOfDeletion
	t.begin(Message{Person: who, Notice: notice})
}

func shopifyMerge(t *translation, r value) error {
	if !strings.EqualFold(r.at("status").text(), "completed") {
		return nil
	}
	for i, key := range []string{"admin_graphql_api_customer_kept_id", "admin_graphql_api_customer_deleted_id"} {
		id := strings.TrimPrefix(r.at(key).text(), "gid://shopify/Customer/")
		if id == "" {
			return notOf("Shopify's merges", key)
		}
		t.begin(Message{Person: shopifyReference(id), MergedIntoPrevious: i > 0})
	}
	return nil
}

// shopifyVersion returns those of the Message of an order or a checkout. updated_at has whole seconds. Within one, the creation comes
// first, and the others follow in the order in which their webhooks were triggered. Versions are stored, so their steps must not change.
// The subversion has the nanoseconds that they leave out.
func shopifyVersion(r value) (version, subversion int64) {
	const step, maxSteps = 10 * time.Millisecond, 998
	updated, triggered := r.at("updated_at"), shopifyHeader(r, shopifyTriggeredAt)
	switch {
	case strings.HasSuffix(shopifyHeader(r, shopifyTopic).text(), "/create"):
		return milliseconds(firstInstant(updated, triggered, r.at("created_at"))), 0
	case updated.instant().IsZero():
		return milliseconds(triggered.instant()), int64(triggered.instant().Nanosecond())
	}
	delay := max(triggered.instant().Sub(updated.instant()), 0)
	steps := min(delay/step, maxSteps)
	return milliseconds(updated.instant()) + 1 + int64(steps), int64(delay - steps*step)
}

// shopifyOrder adds all that has happened to an order so far. Each event has the same id whichever topic brings it. Refunds are
// read here because the body of their own topic names no customer.
func shopifyOrder(t *translation, r value) error {
	order := r.at("id").text()
	if order == "" {
		return notOf("Shopify's orders", "id")
	}
	m := t.begin(Message{Person: shopifyBuyer(r), Test: r.at("test").isTrue(), Entity: Entity{shopifyOrders, order}})
	m.Version, m.Subversion = shopifyVersion(r)
	ofOrder := func(row keys) keys {
		row["order_id"] = order
		row[KeyTest] = m.Test
		return row
	}
	// The refunds come first, since the total and the quantities depend on them.
	money := orderMoney{order: r, removed: map[string]*big.Rat{}}
	for i, refund := range r.at("refunds").items() {
		transactions := refund.at("transactions").items()
		if !slices.ContainsFunc(transactions, paysBack) {
			money.remove(refund)
		}
		for k, paid := range transactions {
			status := paid.at("status").text()
			if !paysBack(paid) || !slices.Contains([]string{"success", "failure", "error"}, status) {
				continue
			}
			row := ofOrder(keys{})
			if status == "success" {
				row["amount"], row["currency"] = money.refund(paid)
			}
			at := firstInstant(paid.at("processed_at"), paid.at("created_at"), refund.at("created_at"), r.at("created_at"))
			added := t.addEvent(shopifyRefunds, at, row, order, idOr(refund, i), idOr(paid, k))
			added.Void = status != "success"
		}
	}
	placed := firstInstant(r.at("processed_at"), r.at("created_at"))
	coupon := r.at("discount_codes")
	if len(coupon.items()) > 0 {
		coupon = coupon.first().at("code")
	}
	t.addEvent(shopifyOrders, placed, ofOrder(keys{
		"order_name": r.at("name"), "currency": r.at("currency"), "coupon": coupon, "channel": r.at("source_name"),
		"total": money.total(), "subtotal": r.at("subtotal_price"), "discount": r.at("total_discounts"), "tax": r.at("total_tax"),
	}), order)
	for i, item := range r.at("line_items").items() {
		quantity := money.quantity(item)
		added := t.addEvent(shopifyItems, placed, ofOrder(keys{
			"currency": r.at("currency"), "product_id": item.at("product_id"), "variant_id": item.at("variant_id"), "sku": item.at("sku"),
			"title": item.at("title"), "vendor": item.at("vendor"), "quantity": quantity, "price": item.at("price"),
		}), order, idOr(item, i))
		added.Void = quantity.text() == "0"
	}
	if at := r.at("cancelled_at").instant(); !at.IsZero() {
		t.addEvent(shopifyCancellations, at, ofOrder(keys{"reason": r.at("cancel_reason")}), order)
	}
	return nil
}

func paysBack(transaction value) bool { return transaction.at("kind").text() == "refund" }

// shopifyCheckout adds one event for a checkout, once its records say whose it is. The time is that of its beginning, so that the order
// comes after it however late the record is.
func shopifyCheckout(t *translation, r value) error {
	checkout := firstText(r.at("token"), r.at("id"))
	if checkout == "" {
		return notOf("Shopify's checkouts", "token")
	}
	who := shopifyBuyer(r)
	if t.ByEmail && who.Email == "" || !t.ByEmail && who.Customer == "" {
		return nil
	}
	m := t.begin(Message{Person: who, Entity: Entity{shopifyCheckouts, checkout}})
	m.Version, m.Subversion = shopifyVersion(r)
	t.addEvent(shopifyCheckouts, r.at("created_at").instant(), keys{
		"currency": r.at("currency"), "total": r.at("total_price"), "title": r.at("line_items").first().at("title"),
	}, checkout)
	return nil
}

// idOr returns the id of an element, or else its position.
func idOr(element value, position int) string {
	if id := element.at("id").text(); id != "" {
		return id
	}
	return "#" + strconv.Itoa(position)
}
