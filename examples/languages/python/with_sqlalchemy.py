#!/usr/bin/env python3
"""An order and its job in one transaction of SQLAlchemy: with_sqlalchemy.py DATABASE EXTENSION"""

import json
import sys

from sqlalchemy import Column, Integer, String, create_engine, event, func, select
from sqlalchemy.exc import IntegrityError
from sqlalchemy.orm import Session, declarative_base

DATABASE, EXTENSION = sys.argv[1:]
Base = declarative_base()


class Order(Base):
    __tablename__ = "orders"
    id = Column(Integer, primary_key=True)
    customer = Column(String)


engine = create_engine(f"sqlite:///{DATABASE}")


@event.listens_for(engine, "connect")
def load_skein(connection, _):
    connection.isolation_level = None  # the driver must not begin transactions itself
    connection.enable_load_extension(True)
    connection.load_extension(EXTENSION)
    connection.enable_load_extension(False)
    connection.execute("PRAGMA synchronous = FULL")
    connection.execute("SELECT honker_bootstrap()")


@event.listens_for(engine, "begin")
def begin_with_write_lock(connection):
    connection.exec_driver_sql("BEGIN IMMEDIATE")


def place_order(order_id, customer):
    payload = json.dumps({"order": order_id, "to": customer})
    with Session(engine) as session, session.begin():
        session.scalar(select(func.skein_enqueue("receipts", payload)))
        session.add(Order(id=order_id, customer=customer))


Base.metadata.create_all(engine)
place_order(1, "ann@example.org")
try:
    place_order(1, "ben@example.org")
except IntegrityError:
    print("the second order 1 was rolled back, with its job")
