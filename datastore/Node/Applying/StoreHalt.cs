// SPDX-License-Identifier: Apache-2.0

using System.Runtime.ExceptionServices;

namespace Raft.Node.Applying;

/// <summary>
/// Ends all changes to a damaged store. An entry that cannot be applied must not be skipped, so the member applies nothing after it, and
/// rejects requests. It still votes and stores the log, because the cluster may need it for a quorum.
/// </summary>
internal sealed class StoreHalt(Func<Exception, bool> isDamage, Action onHalted)
{
    public bool IsHalted { get; private set; }

    /// <summary>Runs a step that accesses the store, unless the store is halted. Returns whether the step has completed.</summary>
    public bool TryRun(Action step)
    {
        if (IsHalted)
            return false;
        try
        {
            step();
            return true;
        }
        catch (Exception error) when (isDamage(error))
        {
            Handle(error);
            return false;
        }
    }

    /// <summary>Halts the store if the error reports damage. Any other error is rethrown, and stops the member.</summary>
    public void Handle(Exception error)
    {
        if (!isDamage(error))
            ExceptionDispatchInfo.Throw(error);
        if (IsHalted)
            return;
        IsHalted = true;
        onHalted();
    }
}
