"""python visit.py URL KEY: one customer's visit through Segment's SDK for Python."""

import sys
from datetime import UTC, datetime

from segment.analytics import Client

sdk = Client(sys.argv[2], host=sys.argv[1], upload_interval=0.1)
sdk.page(anonymous_id="python-device", name="Home")
sdk.flush()
sdk.identify("python", {"plan": "pro", "address": {"city": "Oslo"}, "score": float("nan")}, anonymous_id="python-device")
order = {"orderId": "o1", "total": 27.5, "products": [{"sku": "a", "price": 19}, {"sku": "b", "price": 8.5}]}
sdk.track("python", "Order Completed", order, timestamp=datetime(2026, 1, 2, 3, 4, 5, tzinfo=UTC))
sdk.group("python", "g1")
sdk.screen(anonymous_id="python-phone", name="Cart")
sdk.flush()
sdk.alias("python-phone", "python")
sdk.shutdown()
