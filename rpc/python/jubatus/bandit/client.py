# Code generated from the service tables by go generate. DO NOT EDIT.
"""The client of the service bandit."""

from typing import Dict, List, Mapping

import jubatus.common
from jubatus.common.datum import Datum, DatumLike
from jubatus.common.types import *

from .types import *


class Bandit(jubatus.common.ClientBase):
    """Chooses among alternatives and converges on the one with the best rewards."""

    SERVICE = "bandit"

    def register_arm(self, arm_id: str) -> bool:
        """Adds an arm, an alternative to choose from.

        Args:
            arm_id: The arm's name.

        Returns:
            Whether the arm is new.
        """
        return self.jubatus_client.call(
            "register_arm", [arm_id], TBool(), [TString()])

    def delete_arm(self, arm_id: str) -> bool:
        """Deletes an arm and what is known about it.

        Args:
            arm_id: The arm's name.

        Returns:
            Whether there was such an arm.
        """
        return self.jubatus_client.call(
            "delete_arm", [arm_id], TBool(), [TString()])

    def select_arm(self, player_id: str) -> str:
        """Chooses an arm for a player.

        Args:
            player_id: The player: whatever has its own best arm, such as a site or a country.

        Returns:
            The arm chosen.
        """
        return self.jubatus_client.call(
            "select_arm", [player_id], TString(), [TString()])

    def register_reward(self, player_id: str, arm_id: str, reward: float) -> bool:
        """Reports the reward that an arm brought for a player.

        Args:
            player_id: The player: whatever has its own best arm, such as a site or a country.
            arm_id: The arm's name.
            reward: The reward.

        Returns:
            Whether the reward was counted.
        """
        return self.jubatus_client.call(
            "register_reward", [player_id, arm_id, reward], TBool(), [TString(), TString(), TFloat()])

    def get_arm_info(self, player_id: str) -> Dict[str, ArmInfo]:
        """Returns what is known about each arm for a player.

        Args:
            player_id: The player: whatever has its own best arm, such as a site or a country.

        Returns:
            The trials and the weight of each arm.
        """
        return self.jubatus_client.call(
            "get_arm_info", [player_id], TMap(TString(), TUserDef(ArmInfo)), [TString()])

    def get_arms(self) -> Dict[str, ArmTotal]:
        """Returns all arms, with the results of all players.

        Returns:
            The trials and the weight of each arm.
        """
        return self.jubatus_client.call(
            "get_arms", [], TMap(TString(), TUserDef(ArmTotal)), [])

    def reset(self, player_id: str) -> bool:
        """Deletes what is known about the arms for a player.

        Args:
            player_id: The player: whatever has its own best arm, such as a site or a country.

        Returns:
            Whether anything was known.
        """
        return self.jubatus_client.call(
            "reset", [player_id], TBool(), [TString()])

    def get_evaluation(self) -> BanditEvaluation:
        """Returns the rewards of all players, in total and over time.

        Returns:
            How good the answers were.
        """
        return self.jubatus_client.call(
            "get_evaluation", [], TUserDef(BanditEvaluation), [])

    def clear(self) -> bool:
        """Deletes all arms and players.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "clear", [], TBool(), [])
