# Code generated from the service tables by go generate. DO NOT EDIT.
"""The client of the service bandit."""

from typing import Any, Dict, List, Mapping

import jubatus.common
from jubatus.common import _hints
from jubatus.common.datum import Datum, DatumLike
from jubatus.common.types import *

from .types import *


class Bandit(jubatus.common.ClientBase):
    """Chooses among alternatives and converges on the one with the best rewards."""

    SERVICE = "bandit"

    def register_arm(self, arm_id: _hints.Name) -> bool:
        """Adds an arm, an alternative to choose from.

        Args:
            arm_id: The arm's name.

        Returns:
            Whether the arm is new.
        """
        return self.jubatus_client.call(
            "register_arm", [arm_id], TBool(), [TString()])

    def delete_arm(self, arm_id: _hints.Name) -> bool:
        """Deletes an arm and what is known about it.

        Args:
            arm_id: The arm's name.

        Returns:
            Whether there was such an arm.
        """
        return self.jubatus_client.call(
            "delete_arm", [arm_id], TBool(), [TString()])

    def choose(self, data: _hints.Row) -> Choice:
        """Chooses an arm for a context, and keeps both for the method reward; needs the method adaptive.

        Args:
            data: The context: what is known about the situation, such as the visitor.

        Returns:
            The arm and the id for the method reward.
        """
        return self.jubatus_client.call(
            "choose", [data], TUserDef(Choice), [TDatum()])

    def choose_among(self, data: _hints.Row, arm_ids: Many[_hints.Name]) -> Choice:
        """Chooses like choose, but among the arms that are available.

        Args:
            data: The context.
            arm_ids: The available arms, which must be registered.

        Returns:
            The arm and the id for the method reward.
        """
        return self.jubatus_client.call(
            "choose_among", [data, arm_ids], TUserDef(Choice), [TDatum(), TList(TString())])

    def reward(self, id: _hints.Name, reward: _hints.Number) -> bool:
        """Reports the reward of a choice, and learns from it.

        Args:
            id: The id that choose returned, which is valid once, by default for ten minutes.
            reward: The reward.

        Returns:
            False if the arm has been deleted since.
        """
        return self.jubatus_client.call(
            "reward", [id, reward], TBool(), [TString(), TFloat()])

    def train(self, data: Many[RewardedDatumLike]) -> int:
        """Learns from choices whose rewards are known; needs the method adaptive.

        Args:
            data: The choices.

        Returns:
            How many were learned.
        """
        return self.jubatus_client.call(
            "train", [data], TInt(True, 4), [TList(TUserDef(RewardedDatum))])

    def select_arm(self, player_id: _hints.Name) -> str:
        """Chooses an arm for a player.

        Args:
            player_id: The player: whatever has its own best arm, such as a site or a country.

        Returns:
            The arm chosen.
        """
        return self.jubatus_client.call(
            "select_arm", [player_id], TString(), [TString()])

    def register_reward(self, player_id: _hints.Name, arm_id: _hints.Name, reward: _hints.Number) -> bool:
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

    def get_arm_info(self, player_id: _hints.Name) -> Dict[str, ArmInfo]:
        """Returns what is known about each arm for a player.

        Args:
            player_id: The player: whatever has its own best arm, such as a site or a country.

        Returns:
            The trials and the weight of each arm.
        """
        return self.jubatus_client.call(
            "get_arm_info", [player_id], TMap(TString(), TUserDef(ArmInfo)), [TString()])

    def get_arms(self) -> Dict[str, ArmTotal]:
        """Returns all arms, with the results of all players and contexts.

        Returns:
            The trials and the weight of each arm.
        """
        return self.jubatus_client.call(
            "get_arms", [], TMap(TString(), TUserDef(ArmTotal)), [])

    def reset(self, player_id: _hints.Name) -> bool:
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
            "get_evaluation", [True], TUserDef(BanditEvaluation), [TBool()])

    def get_columns(self) -> List[Column]:
        """Returns what the keys of the data mean to the model; needs edition 2 or later.

        Returns:
            The columns in the order of their keys.
        """
        return self.jubatus_client.call(
            "get_columns", [True, True], TList(TUserDef(Column)), [TBool(), TBool()])

    def clear(self) -> bool:
        """Deletes all arms and players.

        Returns:
            True.
        """
        return self.jubatus_client.call(
            "clear", [], TBool(), [])
