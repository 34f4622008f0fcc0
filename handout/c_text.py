"""Patterns for the tools that read C23 as text.

The code need not compile, so this is not a parser.
"""
import re

# Comments and literals. A number with digit separators counts, so that its quote
# does not open a character. An unclosed comment or literal also matches, so a search
# never reads a text twice.
NOT_CODE = re.compile(
    r"//(?:\\\n|[^\n])*|/\*(?s:.*?)(?:\*/|\Z)"
    r"|(?<![\w.])\.?\d[\w.]*(?:'\w[\w.]*)+"
    r"""|"(?:\\(?s:.)|[^"\\\n])*"?|'(?:\\(?s:.)|[^'\\\n])*'?"""
)
ATTRIBUTE = re.compile(r"\[\[[^][]*\]\]\s*")
# These words look like calls, but belong to a type.
TYPE_WORD = r"\b(?:typeof|typeof_unqual|alignas|_BitInt|_Atomic|__attribute__)\b"
PARENTHESES = r"\((?:[^()]|\((?:[^()]|\([^()]*\))*\))*\)"  # up to three levels
SPECIFIER = re.compile(rf"{ATTRIBUTE.pattern}|{TYPE_WORD} ?{PARENTHESES}")
# What precedes the name in a declaration at the top level, which clang-format begins
# in the first column.
BEFORE_NAME = (
    r"^(?=\w|\[\[)(?!typedef\b|static_assert\b)"
    rf"(?:{SPECIFIER.pattern}|[^;{{}}()#=[])+?\b(?!{TYPE_WORD})"
)
# A function's declaration or definition, up to the end of its parameters.
FUNCTION = re.compile(rf"{BEFORE_NAME}(\w+){PARENTHESES}", re.MULTILINE)


def blanked(source: str, what: re.Pattern[str] = NOT_CODE) -> str:
    """Replaces each match with blanks. All offsets and line numbers stay the same."""
    return what.sub(lambda match: re.sub(r"[^\n]", " ", match[0]), source)


def is_static(head: str) -> bool:
    """`head` is a declaration, without comments, up to at least its name."""
    return "static" in SPECIFIER.sub(" ", head).partition("(")[0].split()
