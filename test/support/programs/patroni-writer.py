# patroni-writer.py VIP PORT: commits every 10 ms, and prints "TIME SERVER ID" for each acknowledged commit.
import select
import sys
import time
import uuid

import psycopg2
from psycopg2.extensions import POLL_OK, POLL_READ


def wait(connection, seconds):
    end = time.time() + seconds
    while (state := connection.poll()) != POLL_OK:
        sockets = ([connection], []) if state == POLL_READ else ([], [connection])
        if not any(select.select(*sockets, [], max(0, end - time.time()))):
            raise TimeoutError


while True:
    connection = None
    try:
        connection = psycopg2.connect(host=sys.argv[1], port=sys.argv[2], user='postgres', sslmode='disable', async_=True)
        wait(connection, 0.25)
        cursor = connection.cursor()
        while True:
            row = str(uuid.uuid4())
            cursor.execute("insert into writes values (%s) returning current_setting('data_directory')", [row])
            wait(connection, 1)
            print(f'{1000 * time.time():.0f} {cursor.fetchone()[0][-4:]} {row}')
            time.sleep(0.01)
    except (psycopg2.Error, TimeoutError):
        if connection:
            connection.close()
        time.sleep(0.05)
