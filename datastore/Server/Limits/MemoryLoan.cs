// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Limits;

/// <summary>
/// Lowers the limits on responses and large writes while a fleet is connected. Connections cannot give memory back, so they own a third of
/// their memory, and borrow the rest from these limits.
/// </summary>
internal sealed class MemoryLoan
{
    private const double OwnedPart = 1 / 3.0;

    /// <summary>A response also fills the buffers of its connection. If thousands of clients list at once, those hold much more.</summary>
    private const double ResponsePartMin = 1 / 8.0;

    private const double WritePartMin = 1 / 3.0;

    public MemoryLoan(LimitTable limits, CallerAccounts accounts)
    {
        limits.WriteMemory.GetKeptPart = () => Math.Max(WritePartMin, GetKeptPart());
        foreach (var limit in new[] { limits.ShortResponses, limits.ListParts, limits.LargeResponses })
            limit.GetKeptPart = () => Math.Max(ResponsePartMin, GetKeptPart());

        double GetKeptPart() => Math.Min(1, (1 - ((double)accounts.LastingBytes / limits.ConnectionMemory.Capacity)) / (1 - OwnedPart));
    }
}
