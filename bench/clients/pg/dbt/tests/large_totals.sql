select contact from {{ source('public', 'purchase') }} group by 1 having sum(amount) > 400
