"""The code blocks of docs/shop-tutorial.md, with a mail server and PostgreSQL."""

import re
from pathlib import Path

from support.postgres import PostgresTest
from tutorial_page import PageTest

PAGE = (Path(__file__).resolve().parents[3] / "docs/shop-tutorial.md").read_text()
SEND_FUNCTION = re.search(r"^send\(\) .*?^}\n", PAGE, re.MULTILINE | re.DOTALL)[0]


def expected_mail(name, token, product, other):
    return [
        f"{name.lower()}@example.com",
        "help@shop.example",
        f"<https://shop.example/unsubscribe/{token}>",
        f"10% off the {product}",
        f"Hello {name}, you viewed the {product} 2 times. You may also like our {other}.",
    ]


def mail_fields(mail):
    headers = [mail[name].strip() for name in ("To", "Reply-To", "List-Unsubscribe", "Subject")]
    return [*headers, mail.get_payload(decode=True).decode().strip()]


class ShopTutorialTest(PageTest, PostgresTest):
    def test_tutorial(self):
        """Property: exactly the mails that the page describes are sent and exported. Fails if a block is outdated."""
        node = self.node = self.start_node()
        warehouse = self.start_postgres()
        page = PAGE.replace("postgres://etl@localhost:5432/warehouse", warehouse.url())
        self.open_page(page.replace("-h localhost -p 5433", f"-h 127.0.0.1 -p {node.port + 3}"), "store.sql")
        self.append_to_file()
        self.run_once("(?s)CREATE ALERT.*COPY 4")
        self.shell(self.next_block("sh"))
        self.run_once('"stored":1')
        self.run_until(r"ada@example.com\t10% off the tent\tsent\ndev@example.com\t10% off the kayak\tsent\n")
        self.shell(SEND_FUNCTION + self.next_block("sh"))
        self.run_until(r"kayak\tsent\t.*\nlamp\twaiting\t")
        self.assertEqual(node.query("SELECT max(due_at) - min(due_at) FROM weir.firings WHERE key->>'user_id' = '4'"), ["7 days"])
        self.run_until(r"ada@example.com\ttent\tt\w*\ndev@example.com\tkayak\tf")
        self.append_to_file()
        self.run_once("(?s)discount is unchanged.*CREATE SINK")
        self.eventually(lambda: warehouse.query("SELECT to_regclass('mails')"), ["mails"])
        self.run_until(r"ada@.*tent\n.*dev@.*kayak\n\(2 rows\)")
        self.assertEqual(self.blocks, [])
        self.assertEqual(
            sorted(map(mail_fields, node.mail.messages)),
            [expected_mail("Ada", "k3x9", "tent", "stove"), expected_mail("Dev", "z1r6", "kayak", "gift card")],
        )

        # The warehouse keeps the rows of discarded firings. The new alert's mail shows that the sink has seen them go.
        node.sql("DROP ALERT discount")
        self.eventually(lambda: node.query("SELECT count(*) FROM weir.deliveries"), ["0"])
        node.sql("CREATE ALERT goodbye AS SELECT email FROM customers WHERE unsubscribed NOTIFY email(to => '{{email}}')")
        self.eventually(lambda: warehouse.query("SELECT alert FROM mails ORDER BY 1"), ["discount", "discount", "goodbye"])
