// SPDX-License-Identifier: Apache-2.0

namespace Raft.World.Checks;

/// <summary>An invariant that the simulator checks in every run.</summary>
/// <param name="Name">The name of the rule, taken from the Raft paper where possible.</param>
/// <param name="Explanation">A description of the invariant.</param>
internal sealed record SafetyRule(string Name, string Explanation)
{
    public static readonly SafetyRule ElectionSafety = new(
        "Election Safety", "At most one member becomes leader in each term (Raft paper, figure 3).");

    public static readonly SafetyRule LeaderAppendOnly = new(
        "Leader Append-Only", "A leader never removes or overwrites entries of its log (Raft paper, figure 3).");

    public static readonly SafetyRule LogMatching = new(
        "Log Matching",
        "If two logs contain an entry with the same index and term, they are identical up to this entry (Raft paper, figure 3).");

    public static readonly SafetyRule LeaderCompleteness = new(
        "Leader Completeness", "The leaders of all later terms have every committed entry in their logs (Raft paper, figure 3).");

    public static readonly SafetyRule StateMachineSafety = new(
        "State Machine Safety", "No two members apply different entries at the same index (Raft paper, figure 3).");

    public static readonly SafetyRule SingleVote = new(
        "Single Vote", "A member votes for at most one candidate in each term, even if it restarts in between (Raft paper, §5.2).");

    public static readonly SafetyRule DurableVote = new(
        "Durable Vote", "A member persists its vote before it responds to the candidate (Raft paper, figure 2).");

    public static readonly SafetyRule DurableAcknowledgement = new(
        "Durable Acknowledgement", "A member persists entries before it acknowledges them to the leader (Raft paper, figure 2).");

    public static readonly SafetyRule DurableCommit = new(
        "Durable Commit", "An entry is committed once a quorum has persisted it, and not earlier (Raft paper, §5.3).");

    public static readonly SafetyRule DurableApply = new(
        "Durable Apply", "A member persists an entry before it applies it, so that its state never contains entries that its log lacks.");

    public static readonly SafetyRule RemovedLeader = new(
        "Removed Leader", "A leader steps down after it has removed itself (Raft thesis, §4.2.2).");

    public static readonly SafetyRule CommitRule = new(
        "Commit Rule", "A leader commits entries of earlier terms only together with an entry of its own term (Raft paper, §5.4.2).");

    public static readonly SafetyRule CommittedEntries = new(
        "Committed Entries", "A member never replaces an entry that it knows to be committed.");

    public static readonly SafetyRule CommitIndex = new("Commit Index", "The commit index of a running member never decreases.");

    public static readonly SafetyRule ApplyOrder = new(
        "Apply Order", "A member applies the entries of its log in order, and each of them once.");

    public static readonly SafetyRule PreVote = new(
        "Pre-Vote",
        "A member starts an election only if a quorum would vote for it, so that it does not disturb a working leader (Raft thesis, "
        + "§9.6).");

    public static readonly SafetyRule CheckQuorum = new(
        "Check Quorum", "A leader steps down if it receives no messages from a quorum during an election timeout (Raft thesis, §6.2).");

    public static readonly SafetyRule PersistentState = new(
        "Persistent State", "The term never decreases, and the vote never changes within a term (Raft paper, figure 2).");

    public static readonly SafetyRule DurableLog = new(
        "Durable Log", "After a restart, the log contains every write that was reported as completed.");

    public static readonly SafetyRule CorruptionDetection = new("Corruption Detection", "A member with a damaged log does not start.");

    public static readonly SafetyRule Membership = new(
        "Membership", "The configuration of a member is the result of the configuration changes that it has applied.");

    public static readonly SafetyRule IdenticalState = new(
        "Identical State", "Members that have applied the same entries have the same state.");

    public static readonly SafetyRule SingleExecution = new(
        "Single Execution", "A request that a client has sent once takes effect at most once.");

    public static readonly SafetyRule Revision = new("Revision", "The revision of a running member never decreases.");

    public static readonly SafetyRule Linearizability = new(
        "Linearizability",
        "A response reflects all changes that were visible to any client before the request was sent (Herlihy and Wing, 1990).");

    public static readonly SafetyRule Lease = new(
        "Lease", "A lease and its keys exist until its time to live has passed since the last renewal, unless a client revokes it.");

    public static readonly SafetyRule Watch = new(
        "Watch", "A watcher receives every change of its keys once and in order, and all changes of a revision together.");

    public static readonly SafetyRule List = new(
        "List", "A list has the keys of the revision in its header, so a cache that watches from there equals the store.");

    public static readonly SafetyRule Progress = new(
        "Progress", "After the last fault, the cluster serves all clients again within a limited time.");

    public static readonly SafetyRule HealthyMajority = new(
        "Healthy Majority", "A healthy majority serves its clients despite sick members. A healthy member is not treated as sick.");

    public static readonly SafetyRule InternalInvariant = new(
        "Internal Invariant", "A member stops only if a disk fails, not because its own state is inconsistent.");
}
