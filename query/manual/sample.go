package manual

// SampleClock is the instant at which the examples are evaluated.
const SampleClock = "2026-04-01 12:00"

// Sample creates the base that the examples query: the contact anna and two others.
var Sample = []string{
	"CREATE ATTRIBUTE country TEXT", "CREATE ATTRIBUTE email TEXT", "CREATE ATTRIBUTE app TEXT", "CREATE ATTRIBUTE timezone TEXT",
	"CREATE ATTRIBUTE account TEXT", "CREATE ATTRIBUTE age INT", "CREATE ATTRIBUTE ltv DECIMAL(2)", "CREATE ATTRIBUTE lat FLOAT", "CREATE ATTRIBUTE lon FLOAT",
	"CREATE ATTRIBUTE birthday DATE", "CREATE ATTRIBUTE signup_at TIMESTAMP", "CREATE ATTRIBUTE tags SET", "CREATE ATTRIBUTE wishes SET",
	"CREATE ATTRIBUTE vip BOOL", "CREATE ATTRIBUTE unknown INT",
	"CREATE EVENT visit (page TEXT)", "CREATE EVENT purchase (amount DECIMAL(2), category TEXT, store_id TEXT)",
	"CREATE EVENT sent (message KEY)", "CREATE EVENT open (message KEY)",
	"CREATE OBJECT pet (species TEXT, born DATE)", "CREATE LOOKUP store (city TEXT) KEY store_id", "CREATE LIST eu ('AT', 'DE', 'PL')",
	"UPSERT CONTACT 'anna' SET country = 'PL', email = 'Anna@Shop.example', app = '2.9.1', timezone = 'Europe/Warsaw', account = 'acme', age = 34, ltv = 1234.50",
	"UPSERT CONTACT 'anna' SET lat = 52.23, lon = 21.01, birthday = '1991-04-05', signup_at = '2026-01-15 10:00', tags = tags + 'new', vip = TRUE, created_at = '2026-01-15 10:00'",
	"UPSERT CONTACT 'anna' SET tags = tags + 'sale', wishes = wishes + 'sale'",
	"UPSERT CONTACT 'ben' SET country = 'DE', account = 'acme', age = 20, ltv = 10.00, created_at = '2026-01-01'",
	"UPSERT CONTACT 'cleo' SET country = 'US', age = 50, ltv = 500.00, created_at = '2026-01-01'",
	"UPSERT LOOKUP store 's1' (city = 'Porto')",
	"UPSERT OBJECT pet 'p1' FOR 'anna' (species = 'cat', born = '2020-05-01')",
	"TRACK visit FOR 'anna' AT '2026-03-01 09:00' (page = '/shoes')",
	"TRACK visit FOR 'anna' AT '2026-03-30 09:00' (page = '/hats')",
	"TRACK purchase FOR 'anna' AT '2026-03-01 09:30' (amount = 80.00, category = 'shoes', store_id = 's1')",
	"TRACK purchase FOR 'anna' AT '2026-03-10 09:00' (amount = 20.00, category = 'hats')",
	"TRACK purchase FOR 'anna' AT '2026-03-30 10:00' (amount = 50.00, category = 'hats')",
	"TRACK sent FOR 'anna' AT '2026-03-20' (message = 'm1')", "TRACK sent FOR 'anna' AT '2026-03-27' (message = 'm2')",
	"TRACK open FOR 'anna' AT '2026-03-21' (message = 'm1')",
	"TRACK purchase FOR 'ben' AT '2026-03-01 09:30' (amount = 5.00, category = 'hats')",
	"CREATE SEGMENT rich AS ltv > 400",
	"CREATE LIVE SEGMENT buyers AS DID purchase",
	"CREATE WATERFALL ages AS young: age < 30, middle: age < 45, rest",
}
