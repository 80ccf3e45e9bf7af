-- One of each kind of definition, and each option. The parameters are named as SHOW DEFINITIONS names them.
-- The test puts the address of a server of its own in the place of the brokers'.
CREATE BASE "a shop's ""base""" WITH (timezone = 'Europe/Warsaw', schema = strict, spread = 4, widen_to_text = false, changes = 3d, quota = 500MB);
USE "a shop's ""base""";

CREATE ATTRIBUTE email TEXT PERSONAL WITH (display_name = 'E-mail; it''s -- $x');
CREATE ATTRIBUTE ltv DECIMAL(2);
ALTER ATTRIBUTE ltv NOT PERSONAL;
CREATE ATTRIBUTE age INT WITH (inferred);
CREATE ATTRIBUTE "select" BOOL;
CREATE ATTRIBUTE "if" FLOAT;
CREATE ATTRIBUTE "address.city" TEXT;
CREATE ATTRIBUTE "żółć ""x"" ; --" DATE;
CREATE ATTRIBUTE tags SET;
CREATE ATTRIBUTE cookie KEY;
CREATE ATTRIBUTE zone_nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn TEXT;
CREATE ATTRIBUTE gone TIMESTAMP;
DROP ATTRIBUTE gone;
ALTER ATTRIBUTE ltv TYPE DECIMAL(4);

CREATE EVENT purchase (amount DECIMAL(2), sku TEXT, line TEXT) ID line KEEP 400d WITH (display_name = 'Order');
CREATE OBJECT pet (species TEXT, born DATE) WITH (display_name = 'Pet');
CREATE EVENT sent (message TEXT, "add" INT, "with" INT, "drop" INT, id TEXT) ID event_id KEEP 36h;
CREATE EVENT "order placed" (n INT);
CREATE EVENT "mail.out";
ALTER ATTRIBUTE "address.city" WITH (history = 400d);
ALTER EVENT "address.city_changed" WITH (display_name = 'Moved');
CREATE EVENT credit (no INT, run TEXT, "sold in" TEXT) WITH (rows = 'repeat', key = (no, time), batch_labels = (run), sources = ("sold in"));
CREATE OBJECT "thing";
ALTER EVENT "order placed" ID n;
ALTER EVENT purchase amount WITH (display_name = 'Value', inferred);
ALTER EVENT sent "add" WITH (display_name = 'a');
ALTER EVENT sent "with" WITH (display_name = 'w');
ALTER EVENT sent "drop" WITH (display_name = 'd');
ALTER OBJECT pet id WITH (display_name = 'Chip');

CREATE LOOKUP product (sku TEXT, name TEXT, "list price" DECIMAL(2)) KEY sku WITH (inferred);
CREATE LOOKUP also KEY sku AS AFFINITY purchase.sku LIMIT 2;
CREATE LOOKUP store (city TEXT) KEY line;
ALTER LOOKUP store ADD ("add" INT);
ALTER LOOKUP store "add" WITH (inferred);
CREATE LIST product ('it''s', 'two
lines; -- and $x', 7, -1.50);
CREATE LIST "empty list" ();

CREATE SEGMENT first AS age > 1;
CREATE STATIC SEGMENT december AS age > 2 WITH (description = 'Frozen');
CREATE SEGMENT "in" AS "select" AND "address.city" IN LIST product AND DID purchase[product.name = ';'] WITHIN 30d AND HAS pet
  WITH (description = 'Two
lines; -- it''s', labels = ('b', 'a''s'));
CREATE WATERFALL stage AS "new one": DID NOT purchase, "select": IN SEGMENT "in", rest WITH (labels = 'w');
CREATE LIVE SEGMENT top AS IN TOP 10 PERCENT BY ltv REFRESH EVERY 90s;
CREATE LIVE SEGMENT dormant AS IN SEGMENT stage."new one" AND NOT IN SEGMENT december AND TRY_CAST(created_at AS TEXT) <> '';
CREATE SEGMENT risen AS ENTERED SEGMENT top WITHIN 7d OR IN SEGMENT dormant FOR 30d;
CREATE ATTRIBUTE item AS product["address.city"].name WITH (display_name = 'Item');
CREATE ATTRIBUTE "is risen" AS CASE WHEN IN SEGMENT risen THEN item END;
CREATE ATTRIBUTE twice AS age * 2;
CREATE OR REPLACE SEGMENT first AS twice > 1 AND "is risen" = 'x' AND IN SEGMENT risen AND DID "order placed";
CREATE VIEW "Of age" (who) WITH (dialect = postgresql) AS SELECT id FROM contacts WHERE age > 17;
CREATE VIEW rising AS SELECT who FROM "Of age" WHERE who IN (SELECT id FROM segments.risen) LIMIT 5;
CREATE VIEW young AS SELECT id FROM contacts WHERE age < 20;
CREATE SEGMENT viewed AS id IN (SELECT id FROM young);
CREATE STATIC SEGMENT hourly AS id IN (SELECT who FROM rising) REFRESH EVERY 1h;
RENAME SEGMENT first TO "1st";

CREATE TRIGGER plain ON SEGMENT top POST $plain_url;
CREATE TRIGGER "1 guarded" ON SEGMENT dormant ENTERED POST $_1_guarded_url WITH (
  fields = (email, "select", "address.city", zone_nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn),
  batch = 7, retry = 90m, headers = ('Authorization' = $_1_guarded_authorization, 'Url' = $_1_guarded_url_2),
  causes = (write, time), after = 0s, expires = 2d, every = 7d, hours = 'Mon-Fri 09:00-20:00, Sat 10:00-14:00', 
  zone = zone_nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn,
  rate = 100 PER 1m, brake = 1000 PER 1h, cap = 3 PER 7d, channel = "e.mail");
CREATE TRIGGER bye ON SEGMENT dormant LEFT POST $bye_url WITH (park_errors = TRUE, once = TRUE, after = 1h,
  fields = (ltv * 2 AS twice, last(purchase).product.name AS item, (IN SEGMENT december) AS frozen, (email IN LIST product) AS listed));
PAUSE TRIGGER bye;
CREATE TRIGGER audience ON SEGMENT dormant POST $audience_url WITH (fields = (email, sha256(email) AS hash, product["address.city"].name AS near),
  method = 'PUT', path = '/members/{hash}', body = '{"email": {email}, "it''s": 1}', accept = (400, 409),
  left_method = 'PATCH', left_path = '/gone/{hash}', left_body = '{"near": {near}}', left_accept = (404));
CREATE TRIGGER capped ON SEGMENT dormant ENTERED POST $capped_url WITH (cap = coalesce(age, 2) PER 1d);
CREATE TRIGGER named ON SEGMENT dormant ENTERED POST $named_url WITH (cap = twice PER 1d);
CREATE TRIGGER sms ON EVENT sent AS "in" AFTER coalesce("in"."add", 2) * 1d
  WHERE DID NOT purchase[sku = "in".message] AND IN SEGMENT risen AND email IN LIST product AND item IS NULL POST $sms_url
  WITH (fields = ("in".message, email, twice), causes = (write, load, merge), record = "mail.out", cap = 3 PER 7d OF "mail.out");
CREATE TRIGGER bare ON EVENT "order placed" POST $bare_url;
CREATE CHANNEL letters ADDRESS email CONSENT (age > 17) POST $letters_url WITH (hours = '09:00-20:00', zone = email, cap = twice PER 7d OF "mail.out", rate = 5 PER 1s, consent_scope = 'contact');
CREATE EVENT series_mail (step INT);
CREATE EVENT series_holdout;
CREATE TRIGGER series ON SEGMENT dormant ENTERED WITH (channel = letters, holdout = 2.5, record = series_mail, record_holdout = series_holdout)
  THEN AFTER 1d THEN AFTER 36h WHERE (age > 20) WITH (channel = letters);
CREATE TRIGGER letter ON EVENT "order placed" WHERE REACHABLE BY letters WITH (channel = letters, hours = '10:00-12:00', cap = 1 PER 1d);
CREATE TRIGGER receipt ON EVENT "order placed" POST $receipt_url WITH (record = series_mail) THEN AFTER 7d WITH (channel = letters);
CREATE TRIGGER topic ON SEGMENT top PRODUCE 'kafka://PEER/moves' WITH (tls = true, sasl = plain, user = 'Ann', password = $topic_password);

CREATE EVENT report (kind TEXT, no INT, "sum" INT, robot BOOL)
  WITH (role_by = kind, role = 'sent: s, d; bought: b', campaign_by = no, amount_by = "sum", ignore_if = robot, passive = TRUE);
CREATE CAMPAIGN "for" FOR IN SEGMENT dormant AND DID report WITH (channel = letters, split = (a = 10, "b c" = 0.25), holdout = 5,
  at = '2030-01-01 09:00', zone = email, next_day, fields = (age, twice AS "2"), rate = 5 PER 1m, description = 'it''s');

CREATE SOURCE web TRACKING WITH (origins = ('https://shop.example', 'https://b.example'), anonymous = 30d, rate = 100, context = ('page.referrer'));
CREATE SOURCE "e s p" WEBHOOK INTO sent (contact BY email = "to", time = to_timestamp(ts), event_id = e, message = upper(m)) WHERE kind = 'it''s'
  WITH (null = ('', 'N/A'), timezone = 'Asia/Tokyo');
CREATE SOURCE people WEBHOOK INTO contacts (*, id = uid) WITH (time = to_timestamp(changed));
CREATE SOURCE pets FROM 'kafka://PEER/pets' INTO pet (contact = owner, id = chip, species = kind)
  WITH (envelope = debezium, begin = now, sasl = plain, user = 'Bob', password = $pets_password);
PAUSE SOURCE pets;
