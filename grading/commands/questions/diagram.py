"""Draws a recorded run as a sequence diagram in HTML, for the answers of an oral check.

Each node (a client or server) has a lane, which is a vertical line. Time goes down, and
a message is an arrow from one lane to another.

The diagram is a table with one row for each event, and each row draws its own slice of
the lanes in SVG. Unlike a single image, a table lets long text wrap, and lets a page
break between any two rows.
"""
import string

from grading.commands.questions.catalog import DiagramRow
from grading.gradebook.reports.markup import escaped

# Sizes, in pixels.
WIDTH = 230  # of all lanes together
LANE_WIDTH_MAX = 70
ROW_HEIGHT = 18
TIP_LENGTH = 6  # of an arrowhead

LEGEND = (
    "In the diagrams, time goes down in simulated milliseconds, and only calls that "
    "matter are shown. Solid: a request. Dashed: a reply. A cross: it does not arrive. "
    "Bold: a fault. “Cut” is a partition, “heal” ends it, and “hold” stalls a thread."
)


def lane_positions(rows: list[DiagramRow]) -> dict[str, int]:
    """Returns the x coordinate of each node's lane, with clients left of servers.

    A node is a server if it receives a call or logs a line, or if its name differs from
    such a node's only in its number.
    """
    nodes = {node for row in rows for node in (row.source, row.target) if node}
    servers = {row.source if row.kind == "log" else row.target for row in rows}
    server_prefixes = {server.rstrip(string.digits) for server in servers}

    def is_server(node: str) -> bool:
        return node.rstrip(string.digits) in server_prefixes

    ordered = sorted(nodes, key=lambda node: (is_server(node), node))
    width = min(LANE_WIDTH_MAX, WIDTH // max(len(ordered), 1))
    return {node: width // 2 + index * width for index, node in enumerate(ordered)}


def arrow(
    start_x: int, end_x: int, y: int, css_class: str, is_lost: bool = False
) -> str:
    """Returns the SVG of a message's arrow, which ends in a cross if the message is
    lost."""
    direction = 1 if end_x > start_x else -1
    if is_lost:
        end_x -= 2 * TIP_LENGTH * direction
        tip = f'<path d="M{end_x - 3} {y - 3}l6 6m0 -6l-6 6"/>'
    else:
        tip = f'<path class="tip" d="M{end_x} {y}l{-TIP_LENGTH * direction} -3v6z"/>'
    return f'<path class="{css_class}" d="M{start_x} {y}H{end_x}"/>{tip}'


def waiting_position(caller: int, server: int, lanes: dict[str, int]) -> int:
    """Returns the x coordinate at which a delayed message waits: halfway from the
    caller's lane to the next lane toward the server."""
    toward_server = [x for x in lanes.values() if (x - caller) * (server - caller) > 0]
    neighbor = min(toward_server, key=lambda x: abs(x - caller), default=server)
    return (caller + neighbor) // 2


def row_drawing(row: DiagramRow, lanes: dict[str, int]) -> str:
    """Returns the SVG that a row draws across the lanes."""
    middle = ROW_HEIGHT // 2
    if row.kind == "log":
        return f'<circle class="tip" cx="{lanes[row.source]}" cy="{middle}" r="3"/>'
    if not row.target:
        return ""
    caller, server = lanes[row.source], lanes[row.target]
    waiting_x = waiting_position(caller, server, lanes)
    # A delayed message takes two rows: its departure, and its arrival.
    if row.kind == "departure":
        return f'<path d="M{caller} {middle}H{waiting_x}v6"/>'
    if row.kind == "arrival":
        return f'<path d="M{waiting_x} {middle}v-6"/>' + arrow(
            waiting_x, server, middle, ""
        )
    if row.kind == "request":
        return arrow(caller, server, middle, "", row.lost == "request")
    if row.kind == "reply":
        return arrow(server, caller, middle, "back", row.lost == "reply")
    # The row is a whole call: the request, and the reply below it.
    request = arrow(caller, server, middle - 4, "")
    return request + arrow(server, caller, middle + 4, "back", row.lost == "reply")


def row_text(row: DiagramRow) -> str:
    """Returns the HTML text beside a row."""
    text = escaped(row.text)
    reply = f'<span class="reply">→ {escaped(row.reply)}</span>'
    label = {
        "call": f"{text} {reply}",
        "reply": f"reply to {text} {reply}",
        "departure": f"{text} <i>(delayed)</i>",
        "arrival": f"the delayed {text} arrives",
        "log": f"{escaped(row.source)}: {text}",
        "gap": "<i>(some calls are left out)</i>",
    }.get(row.kind, text)
    if row.lost:
        label += f" <i>(the {row.lost} does not arrive)</i>"
    if row.times > 1:
        label += f" <i>({row.times} times from here on)</i>"
    return label


def render_diagram(rows: list[DiagramRow]) -> str:
    """Renders a run as a table with one row for each event."""
    lanes = lane_positions(rows)
    node_names = "".join(
        f'<text x="{x}" y="13">{escaped(node)}</text>' for node, x in lanes.items()
    )
    lane_lines = "".join(f'<span style="left:{x}px"></span>' for x in lanes.values())
    size = f'width="{WIDTH}" height="{ROW_HEIGHT}"'
    parts = [
        '<div class="diagram" tabindex=0>'
        '<table class="run"><thead><tr><th class="n">ms</th>'
        f'<th class="lanes"><svg {size}>{node_names}</svg></th><th></th></tr></thead>'
    ]
    for row in rows:
        style = f"{row.kind} fault" if row.fault else row.kind
        parts.append(
            f'<tr class="{style}"><td class="n">{row.ms:.0f}</td>'
            f'<td class="lanes">{lane_lines}'
            f"<svg {size}>{row_drawing(row, lanes)}</svg></td>"
            f"<td>{row_text(row)}</td></tr>"
        )
    return "\n".join([*parts, "</table></div>"])
