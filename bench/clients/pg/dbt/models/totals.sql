select contact, sum(amount) as total, count(*) as orders from {{ source('public', 'purchase') }} group by 1
