// SPDX-License-Identifier: Apache-2.0

using System.Text;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Reading;
using Raft.KeyValue.Writing;
using Raft.Protocol.Etcd;

namespace Raft.KeyValue.Maintenance;

/// <summary>
/// Stores the target version of the enabled downgrade, if any. The server validates the target before proposing the command, because the
/// valid targets depend on the member's software version.
/// </summary>
internal static class DowngradeRecord
{
    public static DowngradeInfo Read(IStateReader reader) => reader.TryGet(KeyLayout.Downgrade.Span, out var target)
        ? new DowngradeInfo { Enabled = true, TargetVersion = Encoding.UTF8.GetString(target.Span) }
        : new DowngradeInfo();

    /// <summary>Enables or cancels a downgrade. Returns an error if the current state does not permit the request.</summary>
    public static StoreError? Apply(Overlay overlay, DowngradeRequest request)
    {
        var isEnabled = overlay.TryGet(KeyLayout.Downgrade.Span, out _);
        if (request.Action == DowngradeRequest.Types.DowngradeAction.Cancel)
        {
            if (!isEnabled)
                return StoreError.NoDowngrade;
            overlay.Delete(KeyLayout.Downgrade);
            return null;
        }

        if (isEnabled)
            return StoreError.DowngradeInProgress;
        if (request.Action == DowngradeRequest.Types.DowngradeAction.Enable)
            overlay.Put(KeyLayout.Downgrade, Encoding.UTF8.GetBytes(request.Version));
        return null;
    }
}
