"""The database of a chain of clinics, with tenants in its keys, foreign keys, and skewed and correlated rows."""

import hashlib
import json
import random
from collections import defaultdict
from datetime import date, timedelta
from uuid import UUID

from parts.regression.client import Session

from .shop import ROLE, START, copy, must

CLINICS = 48
STAFF = 960
PATIENTS = 20_000
VISITS = 45_000
SYLLABLES = "an ber cor dal el fin gar hol is jun kel lor mar nov os per quin ros sten tor ul ven wick yar".split()
SPECIALTIES = "general children heart skin bones eyes nerves lungs".split()
ALLERGIES = "pollen dust nuts penicillin latex eggs soy iodine wasps".split()
TABLES = {
    "clinics": "id int PRIMARY KEY, parent_id int, slug text NOT NULL, region text NOT NULL, settings jsonb NOT NULL",
    "staff": "id uuid PRIMARY KEY, clinic_id int NOT NULL, supervisor_id uuid, login varchar(40) NOT NULL, role text NOT NULL,"
    " specialty text, is_active boolean NOT NULL, hired_on date NOT NULL",
    "patients": "clinic_id int, number int, name text NOT NULL, born_on date NOT NULL, doctor_id uuid, insurer text,"
    " profile jsonb NOT NULL, deleted_on date, PRIMARY KEY (clinic_id, number)",
    "visits": "clinic_id int, id bigint, patient_number int NOT NULL, staff_id uuid NOT NULL, follows_id bigint,"
    " room smallint NOT NULL, state text NOT NULL, starts_at timestamptz NOT NULL, during tstzrange NOT NULL,"
    " PRIMARY KEY (clinic_id, id)",
    "conditions": "code text PRIMARY KEY, parent_code text, title text NOT NULL, is_chronic boolean NOT NULL",
    "diagnoses": "clinic_id int, visit_id bigint, position smallint, code text NOT NULL, severity int,"
    " PRIMARY KEY (clinic_id, visit_id, position)",
    "invoices": "id uuid PRIMARY KEY, clinic_id int NOT NULL, visit_id bigint NOT NULL, state text NOT NULL,"
    " amount numeric(9,2) NOT NULL, issued_on date NOT NULL, due_on date NOT NULL",
    "payments": "id bigint PRIMARY KEY, clinic_id int NOT NULL, invoice_id uuid NOT NULL, method text NOT NULL,"
    " amount numeric(9,2) NOT NULL, paid_on date NOT NULL",
    "shares": "staff_id uuid, clinic_id int, patient_number int, level text NOT NULL, valid daterange NOT NULL,"
    " PRIMARY KEY (staff_id, clinic_id, patient_number)",
}
INDEXES = (
    "UNIQUE INDEX ON clinics (slug)",
    "UNIQUE INDEX ON staff (login)",
    "INDEX ON staff (clinic_id, role)",
    "INDEX ON staff (supervisor_id)",
    "INDEX ON patients (clinic_id, name) WHERE deleted_on IS NULL",
    "INDEX ON patients (doctor_id)",
    "INDEX ON patients (born_on)",
    "INDEX ON patients ((profile ->> 'phone'))",
    "INDEX ON patients USING gin (name gin_trgm_ops)",
    "INDEX ON patients USING gin (profile jsonb_path_ops)",
    "INDEX ON visits (clinic_id, patient_number, starts_at DESC)",
    "INDEX ON visits (clinic_id, starts_at)",
    "INDEX ON visits (staff_id, starts_at)",
    "INDEX ON visits (clinic_id, follows_id) WHERE follows_id IS NOT NULL",
    "INDEX ON visits (starts_at) WHERE state = 'booked'",
    "INDEX ON visits USING gist (clinic_id, during)",
    "INDEX ON conditions (parent_code)",
    "INDEX ON diagnoses (code, clinic_id)",
    "UNIQUE INDEX ON invoices (clinic_id, visit_id)",
    "INDEX ON invoices (state, due_on)",
    "INDEX ON invoices (clinic_id, issued_on) INCLUDE (amount)",
    "INDEX ON payments (invoice_id)",
    "INDEX ON payments (clinic_id, paid_on)",
    "INDEX ON shares (clinic_id, patient_number)",
    "INDEX ON shares USING gist (valid)",
)
FOREIGN_KEYS = (
    ("clinics", "(parent_id) REFERENCES clinics"),
    ("staff", "(clinic_id) REFERENCES clinics"),
    ("staff", "(supervisor_id) REFERENCES staff"),
    ("patients", "(clinic_id) REFERENCES clinics"),
    ("patients", "(doctor_id) REFERENCES staff ON DELETE SET NULL"),
    ("visits", "(clinic_id, patient_number) REFERENCES patients"),
    ("visits", "(staff_id) REFERENCES staff"),
    ("conditions", "(parent_code) REFERENCES conditions"),
    ("diagnoses", "(clinic_id, visit_id) REFERENCES visits ON DELETE CASCADE"),
    ("diagnoses", "(code) REFERENCES conditions"),
    ("invoices", "(clinic_id, visit_id) REFERENCES visits"),
    ("payments", "(invoice_id) REFERENCES invoices ON DELETE CASCADE"),
    ("shares", "(staff_id) REFERENCES staff"),
    ("shares", "(clinic_id, patient_number) REFERENCES patients"),
)
VIEWS_AND_POLICIES = (
    "CREATE VIEW agenda AS SELECT v.clinic_id, v.id, v.starts_at, v.state, v.room, p.number, p.name, s.login FROM visits v"
    " JOIN patients p ON (p.clinic_id, p.number) = (v.clinic_id, v.patient_number) LEFT JOIN staff s ON s.id = v.staff_id",
    "CREATE VIEW readers AS SELECT doctor_id AS staff_id, clinic_id, number AS patient_number, 'write' AS level FROM patients"
    " WHERE doctor_id IS NOT NULL UNION ALL SELECT staff_id, clinic_id, patient_number, level FROM shares",
    "CREATE VIEW balances AS SELECT i.id, i.clinic_id, i.visit_id, i.amount - coalesce(sum(p.amount), 0) AS owed"
    " FROM invoices i LEFT JOIN payments p ON p.invoice_id = i.id GROUP BY i.id",
    "ALTER TABLE payments ENABLE ROW LEVEL SECURITY",
    "CREATE POLICY tenant ON payments USING (clinic_id IN (SELECT clinic_id FROM staff WHERE login = current_user::text))",
    f"GRANT ALL ON ALL TABLES IN SCHEMA public TO {ROLE}",
)


def key(kind: str, number: int) -> UUID:
    return UUID(hashlib.md5(f"{kind}{number}".encode()).hexdigest())


def day(number: int) -> date:
    return START.date() + timedelta(days=number)


class Clinic:
    """The first clinic has over a quarter of the patients, and the role of the statements works there."""

    seed = 1

    def __init__(self) -> None:
        self.chance = random.Random(self.seed)
        self.rows: dict[str, list[tuple[object, ...]]] = {table: [] for table in TABLES}
        self.add_clinics_and_staff()
        self.add_visits(self.add_patients(), self.add_conditions())

    def skewed(self, count: int) -> int:
        """Less than the count, and mostly small."""
        return int(count * self.chance.random() ** 3)

    def sometimes(self, value: object, share: float) -> object:
        return value if self.chance.random() < share else None

    def word(self) -> str:
        return SYLLABLES[self.skewed(len(SYLLABLES))] + "".join(self.chance.choices(SYLLABLES, k=2))

    def doctor(self, clinic: int) -> UUID:
        return key("staff", clinic + CLINICS * (1 + self.skewed(12)))

    def add_clinics_and_staff(self) -> None:
        for clinic in range(1, CLINICS + 1):
            settings = json.dumps({"online": clinic % 3 == 1, "grace_days": 5 * (clinic % 4)})
            self.rows["clinics"].append((clinic, clinic // 4 or None, f"clinic{clinic}", f"region{clinic // 8}", settings))
        for number in range(1, STAFF + 1):
            rank, clinic = (number - 1) // CLINICS, 1 + (number - 1) % CLINICS
            supervisor = key("staff", clinic + CLINICS * (rank // 3)) if rank else None
            login = ROLE if number == 1 else f"staff{number}"
            role = "admin" if rank == 0 else "doctor" if rank <= 12 else "nurse"
            specialty = SPECIALTIES[self.skewed(len(SPECIALTIES))] if role == "doctor" else None
            row = (key("staff", number), clinic, supervisor, login, role, specialty, number % 11 > 0, day(3 * number - 3000))
            self.rows["staff"].append(row)

    def add_conditions(self) -> list[str]:
        """Returns the codes of the tree's leaves."""
        codes = [""]
        for marks in ("abcdefghijkl", "0123456789", "01234567"):
            codes = [code + mark for code in codes for mark in marks]
            self.rows["conditions"] += [(code, code[:-1] or None, self.word(), code[0] in "cj") for code in codes]
        return codes

    def add_patients(self) -> list[tuple[int, int, UUID]]:
        """Returns the clinic, the number and the usual doctor of each."""
        patients = []
        counts: dict[int, int] = defaultdict(int)
        for serial in range(PATIENTS):
            clinic = 1 + self.skewed(CLINICS)
            counts[clinic] += 1
            number, doctor, age = counts[clinic], self.doctor(clinic), self.chance.randrange(1, 90 * 365)
            insurer = "pension" if age > 67 * 365 else self.sometimes(f"insurer{(clinic + self.skewed(9)) % 14}", 0.85)
            allergies = sorted({ALLERGIES[self.skewed(len(ALLERGIES))] for _ in range(self.skewed(4))})
            profile = json.dumps({"phone": f"555{serial:05}", "language": f"language{self.skewed(25)}", "allergies": allergies})
            person = (f"{self.word()} {self.word()}", day(-age), self.sometimes(doctor, 0.9), insurer, profile)
            self.rows["patients"].append((clinic, number, *person, self.sometimes(day(serial % 365), 0.03)))
            for reader in self.chance.sample(range(1, STAFF + 1), self.skewed(3)):
                first = self.chance.randrange(365)
                valid = f"[{day(first)},{self.sometimes(day(first + 1 + self.skewed(90)), 0.9) or ''})"
                self.rows["shares"].append((key("staff", reader), clinic, number, "read" if serial % 7 else "write", valid))
            patients.append((clinic, number, doctor))
        return patients

    def add_visits(self, patients: list[tuple[int, int, UUID]], codes: list[str]) -> None:
        """Those of the year's last weeks are only booked."""
        latest: dict[tuple[int, int], int] = {}
        for visit in range(1, VISITS + 1):
            clinic, patient, usual = patients[int(PATIENTS * self.chance.random() ** 2)]
            today = visit * 364 // VISITS
            start = START + timedelta(days=today, hours=8, minutes=15 * self.chance.randrange(40))
            during = f"[{start}+00,{start + timedelta(minutes=15 + 15 * self.skewed(6))}+00)"
            state = "booked" if today > 340 else "cancelled" if visit % 19 == 0 else "missed" if visit % 151 == 0 else "done"
            doctor = usual if visit % 4 else self.doctor(clinic)
            follows = self.sometimes(latest.get((clinic, patient)), 0.4)
            latest[clinic, patient] = visit
            room = 1 + self.skewed(12)
            self.rows["visits"].append((clinic, visit, patient, doctor, follows, room, state, f"{start}+00", during))
            if state != "done":
                continue
            for position in range(1, 2 + self.skewed(3)):
                code = codes[(self.skewed(len(codes)) + 80 * (patient % 3)) % len(codes)]
                self.rows["diagnoses"].append((clinic, visit, position, code, self.sometimes(1 + self.skewed(5), 0.7)))
            if visit % 3:
                self.add_invoice(clinic, visit, today)

    def add_invoice(self, clinic: int, visit: int, today: int) -> None:
        invoice, cents = key("invoice", visit), 2000 + 10 * self.skewed(9000)
        state = "disputed" if visit % 401 == 0 else "open" if today > 320 or visit % 53 == 0 else "paid"
        self.rows["invoices"].append((invoice, clinic, visit, state, cents / 100, day(today), day(today + 30)))
        payments = self.rows["payments"]
        for _ in range(1 + self.skewed(2) if state == "paid" else self.skewed(2)):
            method = ("card", "transfer", "cash", "cheque")[self.skewed(4)]
            payments.append((len(payments) + 1, clinic, invoice, method, cents / 200, day(today + self.skewed(45))))

    def load(self, session: Session, tablespaces: tuple[str, ...] = ()) -> None:
        """With tablespaces, which need Apus, the tables alternate between them, and have three tablets each."""
        for extension in ("pg_trgm", "btree_gist"):
            must(session, f"CREATE EXTENSION {extension}")
        for number, (table, columns) in enumerate(TABLES.items()):
            rows = self.rows[table]
            place = ""
            if tablespaces:
                # Only the first column of a key decides the tablet, so a tenant's rows stay together.
                firsts = sorted((row[0] for row in rows), key=lambda first: first if isinstance(first, int) else str(first))
                lower, upper = (firsts[len(rows) * third // 3] for third in (1, 2))
                bounds = f"({lower}), ({upper})" if isinstance(lower, int) else f"('{lower}'), ('{upper}')"
                place = f" TABLESPACE {tablespaces[number % len(tablespaces)]} SPLIT AT VALUES ({bounds})"
            must(session, f"CREATE TABLE {table} ({columns}){place}")
            copy(session, table, rows)
        for sql in (
            *(f"CREATE {index}" for index in INDEXES),
            *(f"ALTER TABLE {table} ADD FOREIGN KEY {reference}" for table, reference in FOREIGN_KEYS),
            *VIEWS_AND_POLICIES,
            f"VACUUM ANALYZE {', '.join(TABLES)}",
        ):
            must(session, sql)
