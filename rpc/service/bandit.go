package service

var (
	playerID = fieldSpec{"player_id", "string", "The player: whatever has its own best arm, such as a site or a country."}
	armID    = fieldSpec{"arm_id", "string", "The arm's name."}
)

var banditService = &Service{
	Type: "bandit", Ring: true,
	Doc:   "Chooses among alternatives and converges on the one with the best rewards.",
	Usage: "choose among alternatives and converge on the best",
	Methods: []Method{
		reliableBroadcastWrite("register_arm", "Adds an arm, an alternative to choose from.", argSpecs{armID},
			resultSpec{"added", "bool", "Whether the arm is new."}, AllAnd),
		markAsOnlyDeletingData(reliableBroadcastWrite("delete_arm", "Deletes an arm and what is known about it.", argSpecs{armID},
			resultSpec{"deleted", "bool", "Whether there was such an arm."}, AllAnd)),
		// choose only changes the model if earlier choices have expired, so its calls do not count as updates.
		notCountedAsUpdate(anyServerWrite("choose", "Chooses an arm for a context, and keeps both for the method reward; needs the method adaptive.",
			argSpecs{{"data", "datum", "The context: what is known about the situation, such as the visitor."}},
			resultSpec{"choice", "choice", "The arm and the id for the method reward."})),
		notCountedAsUpdate(anyServerWrite("choose_among", "Chooses like choose, but among the arms that are available.",
			argSpecs{{"data", "datum", "The context."}, {"arm_ids", "[string]", "The available arms, which must be registered."}},
			resultSpec{"choice", "choice", "The arm and the id for the method reward."})),
		writeRoutedByID("reward", "Reports the reward of a choice, and learns from it.",
			argSpecs{{"id", "string", "The id that choose returned, which is valid once, by default for ten minutes."},
				{"reward", "double", "The reward."}},
			resultSpec{"learned", "bool", "False if the arm has been deleted since."}),
		anyServerWrite("train", "Learns from choices whose rewards are known; needs the method adaptive.",
			argSpecs{{"data", "[rewarded_datum]", "The choices."}},
			resultSpec{"trained", "int32", "How many were learned."}),
		writeRoutedByKey("select_arm", 1, "Chooses an arm for a player.", argSpecs{playerID},
			resultSpec{"arm_id", "string", "The arm chosen."}, Pass),
		writeRoutedByKey("register_reward", 1, "Reports the reward that an arm brought for a player.",
			argSpecs{playerID, armID, {"reward", "double", "The reward."}},
			resultSpec{"registered", "bool", "Whether the reward was counted."}, AllAnd),
		allowQueryRole(readRoutedByKey("get_arm_info", 1, "Returns what is known about each arm for a player.", argSpecs{playerID},
			resultSpec{"arms", "{string: arm_info}", "The trials and the weight of each arm."})),
		allowQueryRole(anyServerRead("get_arms", "Returns all arms, with the results of all players and contexts.", nil,
			resultSpec{"arms", "{string: arm_total}", "The trials and the weight of each arm."})),
		markAsOnlyDeletingData(reliableBroadcastWrite("reset", "Deletes what is known about the arms for a player.", argSpecs{playerID},
			resultSpec{"deleted", "bool", "Whether anything was known."}, AllOr)),
		newGetEvaluationMethod("Returns the rewards of all players, in total and over time.", "bandit_evaluation"),
		getColumns,
		newClearMethod("Deletes all arms and players."),
	},
}

var banditStructs = []StructType{
	structOf("choice", "An arm that was chosen for a context.",
		fieldSpec{"id", "string", "The id for the method reward."},
		fieldSpec{"arm_id", "string", "The arm."},
		fieldSpec{"probability", "double", "The probability with which it was chosen."}),
	structOf("rewarded_datum", "A choice and its reward.",
		fieldSpec{"arm_id", "string", "The arm."},
		fieldSpec{"reward", "double", "The reward."},
		fieldSpec{"context", "datum", "The context."}),

	structOf("bandit_window", "The latest rewards.",
		fieldSpec{"rewards", "uint64", "How many rewards there are."},
		fieldSpec{"mean_reward", "double", "Their mean."}),
	structOf("bandit_point", "Successive rewards.",
		fieldSpec{"until", "double", "The time of the last one, in Unix seconds."},
		fieldSpec{"rewards", "uint64", "How many rewards there are."},
		fieldSpec{"mean_reward", "double", "Their mean."},
		fieldSpec{"drifts", "uint64", "How often the rewards suddenly became lower."}),
	structOf("bandit_evaluation", "The rewards since the server started.",
		fieldSpec{"rewards", "uint64", "How many rewards there are."},
		fieldSpec{"mean_reward", "double", "Their mean."},
		fieldSpec{"last_500", "bandit_window", "The same for the last 500 rewards."},
		fieldSpec{"last_5000", "bandit_window", "The same for the last 5,000 rewards."},
		fieldSpec{"curve", "[bandit_point]", "The whole time in up to 240 points."},
		fieldSpec{"drifts", "uint64", "How often the rewards suddenly became lower."}),

	structOf("arm_info", "What is known about an arm.",
		fieldSpec{"trial_count", "int32", "How often the arm was tried."},
		fieldSpec{"weight", "double", "The sum of its rewards, or its weight with the method exp3."}),
	structOf("arm_total", "What all players together know about an arm.",
		fieldSpec{"trials", "uint64", "How often the arm was tried."},
		fieldSpec{"weight", "double", "The sum of its rewards, or of its weights with the method exp3."}),
}
