"""`weir login` on a terminal: the CA confirmation, the user name prompt and the hidden password prompt.

login_terminal.py WEIR HOST:PORT FINGERPRINT USER PASSWORD: the login is saved under XDG_CONFIG_HOME.
"""

import sys

from screen import Screen


def answer(screen, question, keys):
    screen.awaits(question)
    screen.types(keys)


def main():
    weir, server, fingerprint, user, password = sys.argv[1:]
    line = [weir, "login", server]
    screen = Screen(line)
    screen.awaits(fingerprint)
    answer(screen, "[y/N] ", "n\n")
    assert screen.ends() == 1 and "no credentials were sent" in screen.seen, screen.seen

    screen = Screen(line)
    answer(screen, "[y/N] ", "y\n")
    answer(screen, "user: ", user + "\n")
    answer(screen, "password: ", "half\x03")
    assert screen.ends() == 1 and "half" not in screen.seen, screen.seen

    screen = Screen(line)
    answer(screen, "[y/N] ", "y\n")
    answer(screen, "user: ", user + "\n")
    answer(screen, "password: ", "typo\x15" + password + "x\x7f\n")
    assert screen.ends() == 0 and "logged in" in screen.seen and password not in screen.seen, screen.seen


if __name__ == "__main__":
    main()
