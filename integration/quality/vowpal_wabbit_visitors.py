"""Serves simulated visitors with Vowpal Wabbit's SquareCB.

Each line of standard input is a JSON request with the keys "do", "arms" and "trials".
The answer is a line with the trials, whose arms are set if the request is to choose them.
"""
import json
import random
import sys

import vowpalwabbit

Trial = dict[str, float]


def example(trial: Trial, arms: list[int], probability: float | None = None) -> list[str]:
    """Returns the lines for a trial. With the probability of its arm, they include the reward."""
    lines = [f"shared |U member={trial['Member']} device={trial['Device']}"]
    for arm in arms:
        labeled = probability is not None and arm == trial["Arm"]
        label = f"0:{-trial['Reward']}:{probability}" if labeled else ""
        lines.append(f"{label} |A arm={arm}")
    return lines


def main() -> None:
    model = vowpalwabbit.Workspace("--cb_explore_adf --squarecb --gamma_scale 1000 -q UA --quiet")
    draws = random.Random(1)
    probabilities: dict[int, float] = {}  # of the latest choices; logs come first, and have none
    for line in sys.stdin:
        request = json.loads(line)
        arms = request["arms"]
        for i, trial in enumerate(request["trials"]):
            if request["do"] == "choose":
                weights = model.predict(example(trial, arms))
                trial["Arm"], probabilities[i] = draws.choices(list(zip(arms, weights)), weights)[0]
            else:
                model.learn(example(trial, arms, probabilities.get(i, 1)))
        print(json.dumps(request["trials"]), flush=True)


main()
