// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using System.Text.Json.Serialization;
using Raft.Operator.Api;

namespace Raft.Operator.Planning;

/// <summary>The value of the annotation <c>raft.io/restore-in-place</c>.</summary>
/// <param name="Replaces">The ID of the running cluster. The restore changes it, so a request never applies twice.</param>
/// <param name="Backup">The target, as in <c>spec.bootstrap.backup</c>.</param>
internal sealed record InPlaceRequest(string Replaces, BackupBootstrapSpec Backup)
{
    private static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    };

    /// <summary>Any text. A request with another one gets a new preview, even if it has the same target.</summary>
    public string? Id { get; init; }

    /// <summary>Returns null and the problem if the text is not a valid request.</summary>
    public static InPlaceRequest? TryParse(string text, out string? problem)
    {
        try
        {
            var request = JsonSerializer.Deserialize<InPlaceRequest>(text, Options);
            problem = request is null ? "expected a JSON object" : request.FindProblem();
            return problem is null ? request : null;
        }
        catch (Exception error) when (error is JsonException or FormatException)
        {
            problem = $"expected JSON with the fields replaces and backup: {error.Message}";
            return null;
        }
    }

    /// <summary>Returns why a cluster cannot be restored in place, or null.</summary>
    public static string? FindRefusal(RaftClusterStatus status, FollowStatus? standby) =>
        status.Bootstrapped != true ? "the cluster has not formed yet; set spec.bootstrap.backup instead"
        : standby.IsStandby() ? "a standby has no state of its own; restore its source, or promote it first"
        : standby.RejectsWrites() ? "the cluster is frozen for the promotion of its standby; restore the cluster that serves"
        : status.Mirroring == true ? "a mirror is writing to the cluster; complete its cutover first"
        : null;

    /// <summary>Names the volumes that the restore must try. Returns an empty text, which no trial has, if it needs none now.</summary>
    public static string TrialFor(RaftCluster cluster) =>
        cluster.Status?.RestoreInPlace is { State: InPlaceStates.Verifying or InPlaceStates.Proposed } restore
        && $"restore/{cluster.Spec.Storage.StorageClassName ?? "default"}/{cluster.Spec.Storage.Size}" is var volumes
        && volumes != restore.TriedVolumes
            ? volumes
            : "";

    public override string ToString() => JsonSerializer.Serialize(this, Options);

    private string? FindProblem() => Backup is { Optional: not null } or { BumpRevision: not null }
        ? "backup.optional and backup.bumpRevision do not apply to a restore in place"
        : SpecValidator.ValidateBackup(Backup, "backup").FirstOrDefault();
}
