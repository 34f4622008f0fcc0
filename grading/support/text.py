"""Helpers for text: plurals, and making a submission's text safe to show."""
import base64
import hashlib
import re

# Control characters, surrogates, bidirectional controls and invisible
# characters. Joiners are part of the spelling in Persian, Hindi and other
# scripts, so they are kept after a letter of those scripts.
HIDDEN = re.compile(
    "[^\n\t\x20-\x7e\u00a0-\ud7ff\ue000-\ufffd\U00010000-\U0010ffff]|"
    "[\u061c\u180e\u200b\u200e\u200f\u2028-\u202e\u2060-\u206f\ufeff"
    "\U000e0000-\U000e0fff]|(?<![\u0600-\u0dff])[\u200c\u200d]"
)


def clean(text: object) -> str:
    """Escapes characters that could mislead a terminal, page or reader."""
    return HIDDEN.sub(lambda m: f"\\x{ord(m[0]):02x}", str(text))


def digest(script: bytes) -> str:
    """Returns a script's hash in Content-Security-Policy syntax."""
    return "sha256-" + base64.b64encode(hashlib.sha256(script).digest()).decode()


def plural(count: float, noun: str) -> str:
    """Returns a count with its noun: "1 day", "2 days", "0.5 days"."""
    if count == 1:
        return f"1 {noun}"
    return f"{count} {noun}s"
