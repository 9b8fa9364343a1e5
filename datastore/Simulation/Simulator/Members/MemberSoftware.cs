// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Node;
using Raft.Protocol;
using Raft.Protocol.V1;
using Raft.World;

namespace Raft.Simulation.Members;

/// <summary>
/// The software version of one member. At each start, the member may be upgraded, or rolled back while it still holds the cluster version.
/// Deleting one special key represents a feature of the new version: a member of the old version stops if it has to apply it.
/// </summary>
internal class MemberSoftware : VersionRules
{
    /// <summary>The new software is a future release, so that versions mix even while the server supports only one.</summary>
    public const uint NewVersion = ClusterVersion.Latest + 1;

    private static readonly ByteString NewKey = ByteString.CopyFromUtf8("new");

    private Stage _stage = Stage.Old;

    private enum Stage
    {
        Old,
        Holding,
        New,
    }

    public static Command NewCommand => new() { DeleteRange = new() { Key = NewKey } };

    public bool Holds => _stage == Stage.Holding;

    public override uint Supported => _stage == Stage.Old ? ClusterVersion.Oldest : NewVersion;

    public override uint RequiredBy(Command command) => command.DeleteRange?.Key == NewKey ? NewVersion : base.RequiredBy(command);

    public void Upgrade() => _stage = Stage.New;

    public void Restart(SeededRandom random)
    {
        if (_stage != Stage.New)
            _stage = random.Pick([Stage.Old, Stage.Holding, Stage.New, Stage.New]);
    }
}
