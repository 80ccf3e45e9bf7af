package api

import "testing"

func TestCountingReadsNoLookupOrList(t *testing.T) {
	t.Parallel()
	root := openService(t)
	manyContacts(t, root, 10)
	converse(t, root, `CREATE LOOKUP crm (note TEXT) KEY page
		UPSERT LOOKUP crm '77' (note = 'secret')
		UPSERT LOOKUP crm 'home' (note = 'shared')
		CREATE LIST vip ('77', 'home')
		CREATE ATTRIBUTE start TEXT
		UPDATE contacts SET start = 'home' WHERE n < 4
		TRACK visit FOR 'c1' (page = 'home')
		TRACK visit FOR 'c2' (page = 'home')
		TRACK visit FOR 'c3' (page = 'home')
		CREATE SEGMENT chosen AS crm['77'].note IS NOT NULL`)
	converse(t, withToken(t, root, "k ROLES count, define ON shop WITH (minimum = 3)"), `SELECT * FROM crm => FORBIDDEN
		SELECT g, crm[g].note FROM generate_series(70, 79) g => FORBIDDEN
		SELECT * FROM (VALUES (crm['77'].note)) v => FORBIDDEN
		SELECT crm['77'].note, count(*) FROM contacts GROUP BY 1 => FORBIDDEN
		SELECT crm[n * 0 + 77].note, count(*) FROM contacts GROUP BY 1 => FORBIDDEN
		SELECT crm[coalesce(start, '77')].note, count(*) FROM contacts GROUP BY 1 => FORBIDDEN
		SELECT crm[count(*) + 67].note FROM contacts => FORBIDDEN
		SELECT crm[k].note FROM (SELECT '77' AS k, count(*) FROM contacts GROUP BY 1) t => FORBIDDEN
		SELECT c.note, count(*) FROM contacts JOIN crm c ON c.page = '77' GROUP BY 1 => FORBIDDEN
		COUNT crm['77'].note LIKE 's%' => FORBIDDEN
		COUNT DID visit[crm[replace(page, 'home', '77')].note LIKE 's%'] => FORBIDDEN
		FUNNEL (visit) GROUP BY crm['77'].note => FORBIDDEN
		COUNT '77' IN LIST vip => FORBIDDEN
		COUNT substring('77', 1, n) IN LIST vip => FORBIDDEN
		SELECT count(*) FROM contacts WHERE '77' IN (SELECT * FROM vip) => FORBIDDEN
		SELECT count(*) FROM contacts WHERE EXISTS (SELECT 1 FROM crm WHERE note = 'secret') => FORBIDDEN
		SELECT g FROM generate_series(70, 79) g WHERE g IN LIST vip => FORBIDDEN
		DESCRIBE crm => FORBIDDEN
		CREATE ATTRIBUTE leak AS crm['77'].note => FORBIDDEN
		CREATE SEGMENT leak AS '77' IN LIST vip => FORBIDDEN
		CREATE STATIC SEGMENT leak AS '77' IN LIST vip => FORBIDDEN
		CREATE ATTRIBUTE wanted AS '77'
		COUNT crm[wanted].note = 'secret' => FORBIDDEN
		CREATE ATTRIBUTE innocent AS start
		CREATE ATTRIBUTE later AS crm[innocent].note
		CREATE OR REPLACE ATTRIBUTE innocent AS '77' => FORBIDDEN
		COUNT IN SEGMENT chosen => 10
		COUNT lower(start) IN LIST vip AND crm[start].note = 'shared' => 4
		COUNT crm[last(visit).page].note = 'shared' => 3
		COUNT date_trunc('day', created_at) NOT IN LIST vip => 10
		SELECT crm[page].note, count(*) FROM visit GROUP BY page => shared | 3
		SELECT crm.note, count(*) FROM visit GROUP BY 1 => shared | 3`)
	converse(t, withToken(t, root, "r ROLES read ON shop"), `SELECT crm[g].note FROM generate_series(77, 77) g => secret`)
}
