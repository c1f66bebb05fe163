# Code generated from the table of outcomes by go generate. DO NOT EDIT.
"""The texts by which the errors of servers and proxies are recognized."""

QUOTE = "rpc_server error: \""
PARTIAL = "; the call may have been executed"
FORWARDED = "(?s)^failed to (?:add ID|create node) \\S+ \\((.*)\\): \\S+$"

# The first pattern that matches an error decides. After "timeout" and "lost", the call may have been executed.
# After "unavailable", it was not, and another gateway may succeed. An "echo" ends with a user's text.
KINDS = (
    ("unavailable", "(?s)^not enough memory for the request: requests and replies together may have .* \\(option"
     " --memory\\); try again later"),
    ("lost", "(?s)^not enough memory for the result: requests and replies together may have .* \\(option "
     "--memory\\); try again later"),
    ("echo", "(?s)^cannot add new .* as number of sticky .*s reached the maximum size of unlearner: .*"),
    ("unavailable", "(?s)^this server is not ready: its model is being replaced; see jubatus model list"),
    ("unavailable", "(?s)^this server is not ready: the call was routed by an earlier manifest"),
    ("unavailable", "(?s)^the server learns nothing at present: .*; the call was not executed"),
    ("unavailable", "(?s)^this server is not ready: it serves another model now"),
    ("unavailable", "(?s)^the model's position in the topic has changed"),
    ("lost", "(?s)^not all servers have confirmed the call"),
    ("unavailable", "(?s)^failed to fetch list of CHT entry: .*"),
    ("lost", "(?s)^the server learns nothing at present"),
    ("unavailable", "(?s)^this server is leaving the cluster"),
    ("echo", "(?s)^feature key cannot contain '\\$': .*"),
    ("unavailable", "(?s)^the server is restoring its model"),
    ("lost", "(?s)^Software caused connection abort"),
    ("echo", "(?s)^arm_id is not registered: .*"),
    ("unavailable", "(?s)^no server found in cht: .*"),
    ("lost", "(?s)^the model is replaced, but"),
    ("lost", "(?s)^the call took longer than"),
    ("unavailable", "(?s)^this server is not ready"),
    ("lost", "(?s)^Connection reset by peer"),
    ("unavailable", "(?s)^connect error in proxy"),
    ("lost", "(?s)^Network is unreachable"),
    ("lost", "(?s)^system error: .* \\(\\d+\\)"),
    ("unavailable", "(?s)^too many connections"),
    ("lost", "(?s)^Connection timed out"),
    ("unavailable", "(?s)^no server found: .*"),
    ("lost", "(?s)^Operation timed out"),
    ("timeout", "(?s)^request timed out"),
    ("lost", "(?s)^connection closed"),
    ("unavailable", "(?s)^too many session"),
    ("lost", "(?s)^No route to host"),
    ("unavailable", "(?s)^connect failed"),
    ("lost", "(?s)^Broken pipe"),
)
