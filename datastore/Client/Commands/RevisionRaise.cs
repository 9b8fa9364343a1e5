// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Raft.Client.Reading;
using Raft.Protocol;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Client.Commands;

/// <summary>
/// Raises a cluster's revision above that of a source, before a tenant moves from the source to this cluster. A watcher that resumes at a
/// revision of the source then lists again, instead of waiting for a revision that does not come.
/// </summary>
/// <param name="Revision">The target's revision before the raise.</param>
/// <param name="Above">The revision that the target must exceed.</param>
/// <param name="Keys">The number of keys in the target.</param>
public sealed record RevisionRaise(long Revision, long Above, long Keys, DateTimeOffset Now)
{
    public const string Description = "Raise the revision above that of another cluster, before a tenant moves here.";
    public const string DiscardFlag = "--discard-history";
    public const string DiscardDescription = "Allow the raise although the cluster has keys. They stay, but their history is lost.";

    /// <summary>A raise cannot be undone, and clients that use floating-point numbers are exact only up to 2^53.</summary>
    private const long AboveMax = 9_000_000_000_000_000;

    /// <summary>The key under which a mirror keeps its position in its target, until the cutover.</summary>
    public static ByteString MirrorKey { get; } = ByteString.CopyFromUtf8("raft.io/mirror");

    public bool IsNeeded => Revision - Above < RevisionJump.Margin;

    public bool DiscardsHistory => IsNeeded && Keys > 0;

    /// <summary>The target's revision after the command. A recovery jumps to the clock, so the raise passes it only if it must.</summary>
    public long NewRevision => IsNeeded ? Math.Max(RevisionJump.RevisionAt(Now), Above + RevisionJump.Margin) : Revision;

    public string Cost =>
        $"The cluster has {Keys} keys. They stay, but a raise discards their history: watchers that lag or reconnect list again, and a "
        + "rollback to an earlier state then needs the log archive.";

    /// <summary>Returns the source's revision after all writes that it has acknowledged. A member's status can be much older.</summary>
    /// <remarks>The status of authentication is linearizable, and needs no permission for any key.</remarks>
    public static AsyncUnaryCall<AuthStatusResponse> ReadSourceAsync(CallInvoker source, CallOptions options) =>
        new Auth.AuthClient(source).AuthStatusAsync(new(), options);

    /// <summary>Returns null if the text is not meant as a number, and may therefore name a cluster.</summary>
    /// <exception cref="FormatException">The number is no plausible revision.</exception>
    public static long? ParseRevision(string text)
    {
        var digits = text.Trim();
        if (!digits.All(static letter => char.IsAsciiDigit(letter) || letter is ',' or '.' or '_' or '-' or ' '))
            return null;
        if (long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var revision) && revision is > 0 and <= AboveMax)
            return revision;
        throw new FormatException($"invalid revision '{text}': expected a number from 1 to {AboveMax}, without separators");
    }

    /// <summary>Reads the state of the target, and changes nothing.</summary>
    /// <exception cref="RpcException">A call has failed, or the target cannot be raised in its state.</exception>
    public static async Task<RevisionRaise> PlanAsync(CallInvoker target, long above, CallOptions options)
    {
        var state = await ReadStandbyStateAsync(target, options);
        if (state.IsStandby)
            throw Refuse("the cluster is a standby, which must keep the revisions of its source; promote it first");
        if (state.IsFrozen)
            throw Refuse("the cluster is the frozen source of a standby; raise that standby once it has been promoted");

        var keys = new KV.KVClient(target);
        if ((await keys.RangeAsync(new() { Key = MirrorKey, CountOnly = true }, options)).Count > 0)
        {
            throw Refuse(
                "the cluster is the target of a mirror, which raises the revision itself at its cutover; if that migration was canceled, "
                + $"delete the key {MirrorKey.ToStringUtf8()}");
        }

        var all = await keys.RangeAsync(new() { Key = KeyInterval.All.Start, RangeEnd = KeyInterval.All.End, CountOnly = true }, options);
        return new(all.Header.Revision, above, all.Count, DateTimeOffset.UtcNow);
    }

    /// <summary>Raises the revision. Repeating this is harmless.</summary>
    /// <param name="mayDiscardHistory">Whether the user has given <see cref="DiscardFlag"/>.</param>
    public async Task ExecuteAsync(CallInvoker target, bool mayDiscardHistory, CallOptions options)
    {
        if (DiscardsHistory && !mayDiscardHistory)
            throw Refuse($"{Cost} To accept that, add {DiscardFlag}");
        if (!IsNeeded)
            return;

        // Without the flag, a write since the plan must keep its history.
        var request = new RaiseRevisionRequest { Revision = NewRevision, ExpectedRevision = mayDiscardHistory ? 0 : Revision };
        await new Migration.MigrationClient(target).RaiseRevisionAsync(request, options);
    }

    public string Describe(bool isDryRun)
    {
        if (!IsNeeded)
            return $"The cluster is at revision {Revision}, which is {Revision - Above} above {Above}. It needs no raise.";
        if (!isDryRun)
            return $"Raised the revision from {Revision} to {NewRevision}.{RevisionJump.DescribeLead(NewRevision, Now)}";
        var preview = $"Would raise the revision from {Revision} to {NewRevision}.{RevisionJump.DescribeLead(NewRevision, Now)}";
        return DiscardsHistory ? $"{preview} {Cost} The raise therefore needs {DiscardFlag}." : preview;
    }

    /// <summary>The result for programs. As in the other commands, 64-bit numbers are strings.</summary>
    public Struct ToMessage(bool isDryRun) => new()
    {
        Fields =
        {
            ["previousRevision"] = Number(Revision),
            ["revision"] = Number(NewRevision),
            ["above"] = Number(Above),
            ["keys"] = Number(Keys),
            ["needsRaise"] = Value.ForBool(IsNeeded),
            ["discardsHistory"] = Value.ForBool(DiscardsHistory),
            ["dryRun"] = Value.ForBool(isDryRun),
        },
    };

    private static Value Number(long number) => Value.ForString(number.ToString(CultureInfo.InvariantCulture));

    private static RpcException Refuse(string cause) => new(new(StatusCode.FailedPrecondition, cause));

    private static async Task<StandbyState> ReadStandbyStateAsync(CallInvoker target, CallOptions options)
    {
        try
        {
            return (await new Standby.StandbyClient(target).StatusAsync(new(), options)).State;
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.Unimplemented)
        {
            throw Refuse("the member is etcd, which cannot be raised while it runs");
        }
    }
}
