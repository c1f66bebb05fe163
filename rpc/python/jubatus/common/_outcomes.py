# Code generated from the table of outcomes by go generate. DO NOT EDIT.
"""The texts by which the errors of servers and proxies are recognized."""

QUOTE = "rpc_server error: \""
PARTIAL = "; the call may have been executed"
FORWARDED = "(?s)^failed to (?:add ID|create node) \\S+ \\((.*)\\): \\S+$"

# The first pattern that matches an error decides. After "timeout" and "lost", the call may have been executed.
# An "echo" ends with a user's text.
KINDS = (
    ("lost", "(?s)^not enough memory for the result: requests and replies together may have .* \\(option --mem"
     "ory\\); try again later"),
    ("echo", "(?s)^cannot add new .* as number of sticky .*s reached the maximum size of unlearner: .*"),
    ("refused", "(?s)^the server learns nothing at present: .*; the call was not executed"),
    ("lost", "(?s)^not all servers have confirmed the call"),
    ("lost", "(?s)^the server learns nothing at present"),
    ("echo", "(?s)^feature key cannot contain '\\$': .*"),
    ("lost", "(?s)^Software caused connection abort"),
    ("echo", "(?s)^arm_id is not registered: .*"),
    ("lost", "(?s)^the model is replaced, but"),
    ("lost", "(?s)^the call took longer than"),
    ("lost", "(?s)^Connection reset by peer"),
    ("lost", "(?s)^Network is unreachable"),
    ("lost", "(?s)^system error: .* \\(\\d+\\)"),
    ("lost", "(?s)^Connection timed out"),
    ("lost", "(?s)^Operation timed out"),
    ("timeout", "(?s)^request timed out"),
    ("lost", "(?s)^connection closed"),
    ("lost", "(?s)^No route to host"),
    ("lost", "(?s)^Broken pipe"),
)
