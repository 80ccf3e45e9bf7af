select c.id, c.country, t.total, t.orders / 2 as pairs
from {{ source('public', 'contacts') }} c join {{ ref('totals') }} t on t.contact = c.id
